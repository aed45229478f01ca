// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.produce;

/// Decides how many key hashes the leader of a partition may keep for conditional appends. Sizes
/// are numbers of hashes.
public interface KeyWindowBudget {

    /// The size that every window gets, even if the budget is exhausted.
    int MIN_SIZE = 128;

    /// The largest size of a window.
    int MAX_SIZE = 65_536;

    /// Grants every request.
    KeyWindowBudget UNLIMITED = (_, wanted) -> wanted;

    /// Exchanges a window's size for a new one, which the caller must adopt.
    ///
    /// @param held the result of the last call, or 0 for a new window
    /// @param wanted from [#MIN_SIZE] to [#MAX_SIZE], or 0 to end the window
    /// @return at most `wanted`, and possibly less than `held`
    int resize(int held, int wanted);
}
