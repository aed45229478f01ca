// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import picocli.CommandLine;

import java.util.List;

/// Makes the parser accept any value that is attached to its option with `=`, as in `--topic=-h`.
///
/// Topics, groups and search words may look like options. Picocli either rejects all such values or
/// accepts all of them, and would then read `--group --dry-run` as a group named `--dry-run`. So
/// they are accepted only for a command line in which no option can be missing its value.
final class AttachedOptionValues {

    /// Replaces `--`, because picocli never accepts its delimiter as a value. No argument of a
    /// process can contain this character.
    private static final String END_OF_OPTIONS = "\0";

    private AttachedOptionValues() {}

    /// Configures `parser` for `args`, and returns the arguments to pass to it.
    static String[] allow(CommandLine parser, String... args) {
        int delimiter = List.of(args).indexOf("--");
        var command = parser;
        boolean isNeeded = false;
        for (int i = 0; i < (delimiter < 0 ? args.length : delimiter); i++) {
            command = command.getSubcommands().getOrDefault(args[i], command);
            var option = command.getCommandSpec().optionsMap().get(args[i]);
            boolean takesValue = option != null && option.arity().max() > 0;
            if (takesValue && i + 1 < args.length && args[i + 1].matches("(?s)-\\D.*")) {
                return args;
            }
            isNeeded |= args[i].startsWith("--") && args[i].startsWith("=-", args[i].indexOf('='));
        }
        if (!isNeeded) {
            return args;
        }
        command.setAllowOptionsAsOptionParameters(true).setEndOfOptionsDelimiter(END_OF_OPTIONS);
        var rewritten = args.clone();
        if (delimiter >= 0) {
            rewritten[delimiter] = END_OF_OPTIONS;
        }
        return rewritten;
    }
}
