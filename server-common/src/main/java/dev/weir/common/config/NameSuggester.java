// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.config;

import java.util.Collection;
import java.util.Optional;

/// Suggests the closest known name for a mistyped one, for "did you mean" messages.
public final class NameSuggester {

    private static final int MAX_LENGTH = 100;

    private NameSuggester() {}

    /// Returns the known name with the smallest edit distance to `input`, provided that the
    /// distance is at most 2 or at most a third of the input's length. Returns empty for input
    /// longer than 100 characters.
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

    /// Returns the Levenshtein distance.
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
