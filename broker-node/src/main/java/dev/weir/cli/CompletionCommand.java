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

/// The `weir completion` command, which prints a tab-completion script for bash or zsh.
@Command(
        name = "completion",
        mixinStandardHelpOptions = true,
        description = {
            "Prints a shell script that enables tab completion of weir's commands and options."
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

    /// The supported shells.
    enum Shell {
        BASH,
        ZSH
    }

    @Parameters(paramLabel = "bash|zsh", description = "The shell to generate the script for.")
    @SuppressWarnings("UnusedVariable") // the same script serves both shells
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

    /// Converts the suggested option values, which are enum names, to lower case.
    private static String toLowerCase(MatchResult values) {
        return Matcher.quoteReplacement(values.group().toLowerCase(Locale.ROOT));
    }
}
