// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.transaction;

/// Reports the violated invariants of a transaction participant. It is a class of its own, so that
/// mutation tests can disable it and exercise the simulator's checks instead.
final class ParticipantInvariants {

    private ParticipantInvariants() {}

    static void fail(String message) {
        throw new IllegalStateException(message);
    }
}
