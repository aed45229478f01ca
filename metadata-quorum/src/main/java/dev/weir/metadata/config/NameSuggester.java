// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.config;

import java.util.Collection;
import java.util.Optional;

/// Finds the known name that a mistyped one was meant to be.
public final class NameSuggester {

    private static final int MAX_LENGTH = 100;

    private NameSuggester() {}

    /// The known name with the fewest edits to `wanted`, if a third of its letters or fewer differ.
    ///
    /// @param input what was written; longer than 100 characters has no near name
    /// @param known every name there is
    public static Optional<String> suggest(String input, Collection<String> known) {
        if (input.length() > MAX_LENGTH) {
            return Optional.empty();
        }
        var best = Optional.<String>empty();
        var bestEdits = Math.max(2, input.length() / 3) + 1;
        for (var name : known) {
            var edits = editDistance(input, name);
            if (edits < bestEdits) {
                bestEdits = edits;
                best = Optional.of(name);
            }
        }
        return best;
    }

    /// Levenshtein distance.
    private static int editDistance(String a, String b) {
        var above = new int[b.length() + 1];
        for (var j = 0; j <= b.length(); j++) {
            above[j] = j;
        }
        for (var i = 1; i <= a.length(); i++) {
            var row = new int[b.length() + 1];
            row[0] = i;
            for (var j = 1; j <= b.length(); j++) {
                var replace = above[j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                row[j] = Math.min(replace, Math.min(above[j], row[j - 1]) + 1);
            }
            above = row;
        }
        return above[b.length()];
    }
}
