// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// `weir completion`: what makes a shell complete this program's commands and options.
@Command(
        name = "completion",
        mixinStandardHelpOptions = true,
        description = {
            "Writes a script that has your shell complete the commands and options of weir after"
                    + " TAB."
        },
        footer = {
            "",
            "Examples:",
            "  source <(weir completion bash)",
            "  weir completion bash > ~/.local/share/bash-completion/completions/weir",
            "  echo 'source <(weir completion zsh)' >> ~/.zshrc"
        })
final class CompletionCommand implements Callable<Integer> {

    private static final Pattern VALUES = Pattern.compile("_args=\\(.*\\)");

    /// Whose shell it is.
    enum Shell {
        BASH,
        ZSH
    }

    @Parameters(paramLabel = "bash|zsh", description = "Your shell.")
    @SuppressWarnings("UnusedVariable") // the script itself looks which of them reads it
    private Shell shell = Shell.BASH;

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    @Override
    public Integer call() {
        var script = AutoComplete.bash("weir", Weir.commandLine());
        spec.commandLine()
                .getOut()
                .print(VALUES.matcher(script).replaceAll(CompletionCommand::toLowerCase));
        return 0;
    }

    /// Words that options take are shown in small letters.
    private static String toLowerCase(MatchResult values) {
        return Matcher.quoteReplacement(values.group().toLowerCase(Locale.ROOT));
    }
}
