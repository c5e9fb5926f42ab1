// swift-tools-version: 6.2
import PackageDescription

/// The flags of every target: a change of flags rebuilds the world.
let common: [SwiftSetting] = [
    .swiftLanguageMode(.v6),
    .treatAllWarnings(as: .error),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("InternalImportsByDefault"),
]

/// GossipRuntime does without this check. Swift assigns libc's socket structures to Glibc or to NIO's C module, and the
/// choice differs between debug and release builds.
let strict = common + [.enableUpcomingFeature("MemberImportVisibility")]

/// Optimizing the tests themselves takes longer than running them. A separate job for the module would expand
/// their macros twice.
let testing = strict + [.unsafeFlags(["-Onone", "-no-emit-module-separately-wmo"])]

let package = Package(
    name: "rollcall",
    products: [
        .library(name: "GossipCore", targets: ["GossipCore"]),
        .library(name: "GossipRuntime", targets: ["GossipRuntime"]),
        .executable(name: "member-agent", targets: ["member-agent"]),
        .executable(name: "simulate", targets: ["simulate"]),
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-nio.git", from: "2.101.0"),
        .package(url: "https://github.com/apple/swift-nio-extras.git", from: "1.35.0"),
        .package(url: "https://github.com/apple/swift-nio-ssl.git", from: "2.37.0"),
        .package(url: "https://github.com/swift-server/async-http-client.git", from: "1.37.0"),
        .package(url: "https://github.com/apple/swift-log.git", from: "1.16.0"),
        .package(url: "https://github.com/apple/swift-collections.git", from: "1.6.0"),
        .package(url: "https://github.com/apple/swift-system.git", from: "1.8.0"),
        .package(url: "https://github.com/apple/swift-argument-parser.git", from: "1.8.0"),
        .package(
            url: "https://github.com/swift-server/swift-service-lifecycle.git", from: "2.13.0"),
    ],
    targets: [
        .systemLibrary(
            name: "CRollcallSodium", pkgConfig: "libsodium", providers: [.apt(["libsodium-dev"])]),
        .systemLibrary(
            name: "CRollcallSQLite", pkgConfig: "sqlite3", providers: [.apt(["libsqlite3-dev"])]),
        .systemLibrary(name: "CRollcallProcess"),
        .systemLibrary(name: "CRollcallZlib", pkgConfig: "zlib", providers: [.apt(["zlib1g-dev"])]),
        .target(
            name: "GossipCore",
            dependencies: [
                "CRollcallSodium",
                .product(name: "DequeModule", package: "swift-collections"),
                .product(name: "HeapModule", package: "swift-collections"),
                .product(name: "OrderedCollections", package: "swift-collections"),
            ],
            exclude: ["README.md"],
            swiftSettings: strict),
        .target(
            name: "GossipRuntime",
            dependencies: [
                "CRollcallSodium", "CRollcallSQLite", "GossipCore",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "OrderedCollections", package: "swift-collections"),
                .product(name: "SystemPackage", package: "swift-system"),
            ],
            exclude: ["README.md"],
            swiftSettings: common),
        .target(
            name: "Sharding",
            dependencies: [
                "GossipCore",
                .product(name: "DequeModule", package: "swift-collections"),
                .product(name: "OrderedCollections", package: "swift-collections"),
            ],
            exclude: ["README.md"],
            swiftSettings: strict),
        .target(
            name: "ShardRunner",
            dependencies: [
                "CRollcallProcess", "GossipCore", "GossipRuntime", "Membership", "Sharding",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "UnixSignals", package: "swift-service-lifecycle"),
                .product(name: "SystemPackage", package: "swift-system"),
            ],
            exclude: ["README.md"],
            swiftSettings: strict),
        .target(
            name: "Membership",
            dependencies: [
                "GossipCore", "Sharding",
                .product(name: "DequeModule", package: "swift-collections"),
                .product(name: "HeapModule", package: "swift-collections"),
            ],
            exclude: ["README.md"],
            swiftSettings: strict),
        .target(
            name: "Operations",
            dependencies: [
                "GossipCore", "Membership", "Sharding",
                .product(name: "DequeModule", package: "swift-collections"),
            ],
            exclude: ["README.md"],
            swiftSettings: strict),
        .target(
            name: "Calls",
            dependencies: [
                "CRollcallSodium", "GossipCore", "Membership", "Sharding",
                .product(name: "DequeModule", package: "swift-collections"),
            ],
            exclude: ["README.md"], swiftSettings: strict),
        .target(
            name: "CViewerAssets", exclude: ["page"]),
        .target(
            name: "ViewerHTTP",
            dependencies: [
                "CViewerAssets", "CRollcallZlib", "GossipCore", "Membership", "Operations", "Sharding",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOExtras", package: "swift-nio-extras"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOSSL", package: "swift-nio-ssl"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ],
            exclude: ["README.md"],
            swiftSettings: strict),
        .target(
            name: "Console",
            dependencies: [
                "GossipCore", "GossipRuntime", "Membership", "ShardRunner", "ViewerHTTP",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "SystemPackage", package: "swift-system"),
                .product(name: "UnixSignals", package: "swift-service-lifecycle"),
            ],
            exclude: ["README.md"],
            swiftSettings: strict),
        .target(
            name: "AgentSettings",
            dependencies: [
                "CRollcallSodium", "Console", "GossipCore", "GossipRuntime", "Membership", "Operations",
                "Sharding", "ViewerHTTP",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOSSL", package: "swift-nio-ssl"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
                .product(name: "SystemPackage", package: "swift-system"),
            ],
            exclude: ["README.md"],
            swiftSettings: strict),
        .target(
            name: "AgentClient",
            dependencies: [
                "AgentSettings", "Console", "GossipCore", "GossipRuntime", "Membership", "Operations",
                .product(name: "AsyncHTTPClient", package: "async-http-client"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOSSL", package: "swift-nio-ssl"),
                .product(name: "SystemPackage", package: "swift-system"),
            ],
            exclude: ["README.md"],
            swiftSettings: strict),
        .target(
            name: "Integrations",
            dependencies: [
                "AgentClient", "AgentSettings", "Console", "GossipCore", "GossipRuntime", "Membership",
                "Operations", "Sharding", "ViewerHTTP",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ],
            exclude: ["README.md"],
            swiftSettings: strict),
        .target(
            name: "AgentExec",
            dependencies: [
                "AgentClient", "AgentSettings", "Console", "GossipCore", "GossipRuntime",
                "Membership", "Operations", "ShardRunner", "Sharding",
                .product(name: "AsyncHTTPClient", package: "async-http-client"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "SystemPackage", package: "swift-system"),
            ],
            exclude: ["README.md"],
            swiftSettings: strict),
        .plugin(name: "CommitStamp", capability: .buildTool(), path: "Sources/CommitStamp"),
        .target(name: "RollcallCommit", swiftSettings: strict, plugins: ["CommitStamp"]),
        .executableTarget(
            name: "member-agent",
            dependencies: [
                "AgentClient", "AgentExec", "AgentSettings", "CRollcallSodium", "Calls", "Console",
                "GossipCore", "GossipRuntime", "Integrations", "Membership", "Operations", "RollcallCommit",
                "ShardRunner", "Sharding", "ViewerHTTP",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOSSL", package: "swift-nio-ssl"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
                .product(name: "UnixSignals", package: "swift-service-lifecycle"),
            ],
            exclude: ["README.md"],
            swiftSettings: strict),
        .target(
            name: "Simulation",
            dependencies: [
                "GossipCore", "Membership", "Operations", "Sharding", "ShardRunner",
                .product(name: "HeapModule", package: "swift-collections"),
            ],
            path: "simulations/Simulation",
            swiftSettings: strict),
        .executableTarget(
            name: "simulate",
            dependencies: [
                "Simulation",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ],
            path: "simulations/simulate",
            swiftSettings: strict),
        .executableTarget(
            name: "bench",
            dependencies: [
                "CRollcallSodium", "GossipCore",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ],
            path: "simulations/bench",
            swiftSettings: strict),
        .target(
            name: "Fuzzing",
            dependencies: [
                "Calls", "GossipCore", "Membership", "Operations", "Sharding", "ShardRunner", "ViewerHTTP",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ],
            path: "simulations/Fuzzing",
            swiftSettings: strict),
        // The load generator of benchmarks/bench_argus.py.
        .executableTarget(name: "load", path: "simulations/load"),
        .target(name: "TestTraits", path: "Tests/TestTraits", swiftSettings: strict),
        .testTarget(
            name: "GossipCoreTests",
            dependencies: ["GossipCore", "Simulation", "CRollcallSodium", "TestTraits"],
            swiftSettings: testing),
        .testTarget(
            name: "GossipRuntimeTests",
            dependencies: [
                "GossipCore", "GossipRuntime", "TestTraits", .product(name: "Logging", package: "swift-log"),
            ],
            swiftSettings: testing),
        .testTarget(
            name: "ShardRunnerTests",
            dependencies: [
                "GossipCore", "GossipRuntime", "Membership", "ShardRunner", "Sharding", "TestTraits",
            ],
            swiftSettings: testing),
        .testTarget(
            name: "CallsTests",
            dependencies: ["Calls", "GossipCore", "Membership", "Sharding", "TestTraits"],
            swiftSettings: testing),
        .testTarget(name: "ShardingTests", dependencies: ["GossipCore", "Sharding"], swiftSettings: testing),
        .testTarget(
            name: "MembershipTests",
            dependencies: ["Membership", "Operations", "GossipCore", "Sharding", "Simulation", "TestTraits"],
            resources: [.copy("Fixtures")],
            swiftSettings: testing),
        .testTarget(
            name: "OperationsTests",
            dependencies: ["Membership", "Operations", "GossipCore", "Sharding", "Simulation", "TestTraits"],
            swiftSettings: testing),
        .testTarget(
            name: "ViewerHTTPTests",
            dependencies: [
                "CRollcallZlib", "GossipCore", "Membership", "Operations", "Sharding", "TestTraits",
                "ViewerHTTP",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOEmbedded", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ],
            swiftSettings: testing),
        .testTarget(
            name: "AgentTests",
            dependencies: [
                "AgentClient", "AgentExec", "AgentSettings", "Console", "GossipCore", "GossipRuntime",
                "Integrations", "Membership", "Operations", "ShardRunner", "Sharding", "ViewerHTTP",
                "member-agent", "TestTraits",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
                .product(name: "AsyncHTTPClient", package: "async-http-client"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOSSL", package: "swift-nio-ssl"),
            ],
            swiftSettings: testing),
        .testTarget(
            name: "FuzzingTests",
            dependencies: ["Fuzzing", "TestTraits", .product(name: "NIOPosix", package: "swift-nio")],
            resources: [.copy("Corpus")],
            swiftSettings: testing),
        .testTarget(
            name: "SimulationTests",
            dependencies: [
                "Simulation", "simulate", "GossipCore", "Membership", "Operations", "Sharding", "ShardRunner",
                "TestTraits",
            ],
            swiftSettings: testing),
    ]
)

// libFuzzer brings the main function, so this program links only with the sanitizer of scripts/fuzz.
if Context.environment["ROLLCALL_FUZZ"] != nil {
    package.targets.append(
        .executableTarget(
            name: "fuzz", dependencies: ["Fuzzing"], path: "simulations/fuzz", swiftSettings: strict))
}
