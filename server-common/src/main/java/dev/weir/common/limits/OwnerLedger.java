// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.limits;

import java.util.HashMap;
import java.util.Map;
import java.util.function.ObjLongConsumer;

/// Counts how much of something, such as bytes or running tasks, each owner holds. It has no limit;
/// [FairShare] adds one.
///
/// An owner that holds nothing has no entry, so clients that come and go leave nothing behind. Each
/// client id of an address is a separate owner. To count an address as a whole, pass
/// [ResourceOwner#withoutClientId].
///
/// A client without credentials chooses its own client id, so it could multiply its share by
/// inventing ids. Count the address as a whole unless another limit already covers all clients at
/// that address. The same applies to [OwnerQueue].
///
/// Not thread-safe.
public final class OwnerLedger {

    /// Mutable, so that changing an existing amount allocates nothing.
    private static final class Account {
        long amount;
    }

    private final Map<ResourceOwner, Account> accounts = new HashMap<>();
    private long total;

    /// Changes the owner's amount.
    ///
    /// @param change negative to release
    /// @throws IllegalStateException if the owner releases more than it holds. Nothing changes then
    public void add(ResourceOwner owner, long change) {
        if (change == 0) {
            return;
        }
        var account = accounts.get(owner);
        long held = account == null ? 0 : account.amount;
        if (held + change < 0) {
            throw new IllegalStateException(
                    "%s released %d but holds only %d".formatted(owner, -change, held));
        }
        if (account == null) {
            account = new Account();
            accounts.put(owner, account);
        }
        account.amount += change;
        total += change;
        if (account.amount == 0) {
            accounts.remove(owner);
        }
    }

    /// Returns the owner's amount, which is never negative.
    public long heldBy(ResourceOwner owner) {
        var account = total == 0 ? null : accounts.get(owner);
        return account == null ? 0 : account.amount;
    }

    /// Returns the amount of all owners.
    public long total() {
        return total;
    }

    /// Returns the number of owners that hold something.
    public int ownerCount() {
        return accounts.size();
    }

    /// Passes each owner that holds something, and its amount, to `action`. The order is
    /// unspecified, and the action must not change this ledger.
    public void forEach(ObjLongConsumer<ResourceOwner> action) {
        accounts.forEach((owner, account) -> action.accept(owner, account.amount));
    }

    /// Sets all amounts to zero.
    public void clear() {
        accounts.clear();
        total = 0;
    }
}
