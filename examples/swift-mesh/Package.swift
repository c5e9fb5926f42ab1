// swift-tools-version: 6.2
import PackageDescription

let package = Package(
    name: "swift-mesh",
    dependencies: [
        // In a project of your own, give the git URL instead (docs/reference/swift-library.md).
        .package(name: "rollcall", path: "../..")
    ],
    targets: [
        .executableTarget(
            name: "Example",
            dependencies: [
                .product(name: "GossipRuntime", package: "rollcall")
            ])
    ]
)
