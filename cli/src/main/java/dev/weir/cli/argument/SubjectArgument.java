// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.argument;

import java.util.regex.Pattern;

/// A command-line argument of the form `SUBJECT[:VERSION]`, which names a registered schema.
///
/// @param version 0 for the latest
public record SubjectArgument(String subject, int version) {
    private static final Pattern WITH_VERSION = Pattern.compile("(.+):(latest|[1-9]\\d{0,8})");

    /// Parses an argument. A colon belongs to the subject unless a number or `latest` follows it.
    public static SubjectArgument parse(String text) {
        var match = WITH_VERSION.matcher(text);
        if (!match.matches()) {
            return new SubjectArgument(text, 0);
        }
        return new SubjectArgument(
                match.group(1),
                match.group(2).equals("latest") ? 0 : Integer.parseInt(match.group(2)));
    }
}
