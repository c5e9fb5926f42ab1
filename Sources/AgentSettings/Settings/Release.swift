/// The release that this program belongs to.
package enum Release {
    package static let version = "0.8.0"
}
