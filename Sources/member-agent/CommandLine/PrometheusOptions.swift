import ArgumentParser

/// The flags of `run` for Prometheus as a source of values.
struct PrometheusOptions: ParsableArguments {
    @Option(
        name: .customLong("prometheus-url"),
        help: .init(
            """
            Prometheus that scrapes the bots. It supplies the values of the view, and heartbeats fill the gaps. Set this on \
            two nodes or more: one of them asks. [ROLLCALL_PROMETHEUS_URL, ARGUS_FLEET_PROMETHEUS_URL]
            """, valueName: "url"))
    var url: String?

    @Option(
        help: .init("File with USER:PASSWORD for it. [ROLLCALL_PROMETHEUS_BASIC_FILE]", valueName: "path"))
    var prometheusBasicFile: String?

    @Option(
        help: .init("File with a bearer token for it. [ROLLCALL_PROMETHEUS_BEARER_FILE]", valueName: "path"))
    var prometheusBearerFile: String?

    @Option(
        help: .init(
            "File with the root certificate of its HTTPS, in PEM. [ROLLCALL_PROMETHEUS_CA_FILE]",
            valueName: "path"))
    var prometheusCaFile: String?

    @Option(
        help: .init(
            """
            File with more headers for it, a NAME: VALUE on each line, such as Mimir's X-Scope-OrgID. \
            [ROLLCALL_PROMETHEUS_HEADERS_FILE]
            """, valueName: "path"))
    var prometheusHeadersFile: String?

    @Option(
        help: .init(
            """
            Label matchers that select the bots of this mesh there, such as namespace="production". \
            [ROLLCALL_PROMETHEUS_SELECTOR]
            """, valueName: "matchers"))
    var prometheusSelector: String?

    @Option(
        help: .init(
            "The label that has each bot's identity there. [ROLLCALL_PROMETHEUS_CLUSTER_LABEL; default: cluster]",
            valueName: "label"))
    var prometheusClusterLabel: String?

    var values: [Setting: String] {
        var values: [Setting: String] = [:]
        values[.prometheusURL] = url
        values[.prometheusBasicFile] = prometheusBasicFile
        values[.prometheusBearerFile] = prometheusBearerFile
        values[.prometheusCAFile] = prometheusCaFile
        values[.prometheusHeadersFile] = prometheusHeadersFile
        values[.prometheusSelector] = prometheusSelector
        values[.prometheusClusterLabel] = prometheusClusterLabel
        return values
    }
}
