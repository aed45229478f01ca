// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

/// Receives the outcome of one list-offsets request, exactly once. Called on the same threads as
/// [FetchListener], and must not block.
@FunctionalInterface
public interface ListOffsetsListener {

    void onOutcome(ListOffsetsOutcome outcome);
}
