import ArgumentParser
import TestTraits
import Testing

@testable import AgentSettings
@testable import member_agent

@Suite("The plain command line of run")
struct RunFlagsTests {
    @Test("It reads each flag as the argument parser does", .slow, arguments: Setting.allCases)
    func eachFlag(setting: Setting) {
        let forms = [
            [setting.flag], [setting.flag, "a=b c"], [setting.flag + "=a=b"], ["--" + setting.rawValue, "a"],
        ]
        let read = forms.compactMap { form in RunFlags(plain: form).map { (form, $0) } }
        #expect(read.isEmpty == (!setting.hasFlag || setting == .applications))
        for (form, flags) in read { #expect(flags == (try? RunOptions.parse(form))?.flags) }
    }

    @Test("It reads the files, and no flags at all")
    func files() throws {
        for form in [[], ["--config", "a.json", "--no-vote", "--env-file=.env", "--join", "a:1,b:1"]] {
            #expect(try RunFlags(plain: form) == RunOptions.parse(form).flags)
        }
    }

    @Test(
        "It leaves all else to the argument parser",
        arguments: [
            ["--help"], ["-h"], ["--version"], ["status"], ["--"], ["--nmae", "a"], ["--name"], ["--name="],
            ["--name", "--help"], ["--name", "a", "b"], ["--join", "a:1", "--join", "b:1"],
            ["--no-vote=false"],
            ["--generate-completion-script", "bash"],
        ])
    func others(form: [String]) { #expect(RunFlags(plain: form) == nil) }
}
