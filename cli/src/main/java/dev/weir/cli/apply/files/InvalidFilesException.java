// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.files;

import dev.weir.cli.apply.core.Problem;

import java.util.List;

/// Reports all problems that were found in a set of cluster files.
public final class InvalidFilesException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final transient List<Problem> problems;

    private InvalidFilesException(List<Problem> problems) {
        super(problems.getFirst().toString());
        this.problems = List.copyOf(problems);
    }

    /// Throws unless the list is empty.
    public static void throwIfAny(List<Problem> problems) {
        if (!problems.isEmpty()) {
            throw new InvalidFilesException(problems);
        }
    }

    public List<Problem> problems() {
        return problems;
    }
}
