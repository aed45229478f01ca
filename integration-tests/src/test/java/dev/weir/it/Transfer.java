// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import java.util.Map;
import java.util.Random;

/// A money transfer between two accounts, the input of the tests that check exactly-once processing
/// with a banking application. For each transfer, the application writes a debit and a credit to
/// the `ledger` topic. The two records must appear together and exactly once.
record Transfer(int id, int from, int to, int amount) {
    static final String INPUT_TOPIC = "transfers";
    static final String LEDGER_TOPIC = "ledger";
    static final String GROUP = "bank";

    private static final int ACCOUNTS = 100;

    /// Returns the transfer with an id, which is always the same.
    static Transfer of(int id) {
        var random = new Random(id * 0x9E3779B97F4A7C15L);
        int from = random.nextInt(ACCOUNTS);
        return new Transfer(
                id,
                from,
                (from + 1 + random.nextInt(ACCOUNTS - 1)) % ACCOUNTS,
                1 + random.nextInt(1_000));
    }

    /// Returns the transfer that an input record stands for.
    static Transfer parse(String value) {
        return of(Integer.parseInt(value));
    }

    /// Returns the ledger records by key. The key is the account, and the value is `ID CHANGE`.
    Map<String, String> ledgerEntries() {
        return Map.of("account-" + from, id + " " + -amount, "account-" + to, id + " " + amount);
    }
}
