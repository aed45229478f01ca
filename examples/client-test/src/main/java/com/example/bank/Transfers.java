// SPDX-License-Identifier: Apache-2.0
package com.example.bank;

import dev.weir.client.Serde;
import dev.weir.client.Transactions;
import dev.weir.client.TypedTopic;
import dev.weir.client.WeirClient;

/// Records transfers between accounts. Either both the debit and the credit are written, or neither
/// is.
public final class Transfers implements AutoCloseable {

    /// The changes of balances in cents, by account.
    public static final TypedTopic<String, Long> ACCOUNTS =
            new TypedTopic<>("accounts", Serde.STRING, Serde.LONG);

    private final Transactions transactions;

    public Transfers(WeirClient client) {
        transactions = client.transactions("transfers");
    }

    public void transfer(String from, String to, long cents) {
        transactions.run(
                tx -> {
                    tx.send(ACCOUNTS.record(from, -cents));
                    tx.send(ACCOUNTS.record(to, cents));
                });
    }

    @Override
    public void close() {
        transactions.close();
    }
}
