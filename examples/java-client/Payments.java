// SPDX-License-Identifier: Apache-2.0
// Uses transactions with Weir's Java client. NODES is HOST:PORT[,...].
//
//     bill NODES ORDERS INVOICES GROUP      writes exactly one invoice for each order
//     transfer NODES TOPIC FROM TO AMOUNT   writes a debit and a credit, both or neither
import dev.weir.client.*;

/// An example of exactly-once processing: reads orders and writes an invoice for each. The invoice
/// and the order's consumer offset are committed in the same transaction. Runs until the process is
/// killed.
void bill(WeirClient client, String ordersTopic, String invoicesTopic, String group) {
    var orders = new TypedTopic<>(ordersTopic, Serde.STRING, Serde.STRING);
    var invoices = new TypedTopic<>(invoicesTopic, Serde.STRING, Serde.STRING);
    Function<ConsumerRecord, ProducerRecord> invoice =
            order -> invoices.record(orders.key(order), "invoice for " + orders.value(order));
    try (var consumer = client.consumer(ConsumerConfig.of(group, ordersTopic))) {
        consumer.transform(records -> records.stream().map(invoice).toList(), 16);
    }
}

/// If a node fails, the client repeats the transaction, unless it has already committed.
void transfer(WeirClient client, String topic, String from, String to, String amount) {
    var accounts = new TypedTopic<>(topic, Serde.STRING, Serde.STRING);
    try (var transactions = client.transactions("transfers-" + from)) {
        transactions.run(
                tx -> {
                    tx.send(accounts.record(from, "-" + amount));
                    tx.send(accounts.record(to, "+" + amount));
                });
        IO.println("committed");
    }
}

void main(String... args) {
    try (var client = WeirClient.connect(args[1])) {
        switch (args[0]) {
            case "bill" -> bill(client, args[2], args[3], args[4]);
            case "transfer" -> transfer(client, args[2], args[3], args[4], args[5]);
            default -> throw new IllegalArgumentException("expected bill or transfer: " + args[0]);
        }
    }
}
