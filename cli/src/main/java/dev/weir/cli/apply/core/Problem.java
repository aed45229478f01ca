// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.core;

/// A reason why the files cannot be applied.
public record Problem(Location at, String message) {

    @Override
    public String toString() {
        return at + ": " + message;
    }
}
