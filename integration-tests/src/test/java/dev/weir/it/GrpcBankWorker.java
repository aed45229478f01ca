// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.client.ConnectionConfig;
import dev.weir.client.Consumer;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.ProducerRecord;
import dev.weir.client.WeirClient;

import java.util.ArrayList;
import java.util.List;

/// A process that applies the bank transfers of the exactly-once test ([BankHarness]). It uses
/// [Consumer#transform]. It handles no errors, so any error that reaches the application fails the
/// test. Arguments: bootstrap servers and the worker's name.
public final class GrpcBankWorker {
    private GrpcBankWorker() {}

    /// Runs until the process is killed.
    public static void main(String[] arguments) {
        var config = ConsumerConfig.builder(Transfer.GROUP).topics(Transfer.INPUT_TOPIC).build();
        try (var client = WeirClient.connect(ConnectionConfig.of(arguments[0]));
                var consumer = client.consumer(config)) {
            consumer.transform(GrpcBankWorker::toLedger, 16);
        }
    }

    private static List<ProducerRecord> toLedger(List<ConsumerRecord> transfers) {
        var ledger = new ArrayList<ProducerRecord>();
        for (var each : transfers) {
            Transfer.parse(new String(each.record().valueBytes(), UTF_8))
                    .ledgerEntries()
                    .forEach(
                            (account, entry) ->
                                    ledger.add(
                                            ProducerRecord.of(
                                                    Transfer.LEDGER_TOPIC,
                                                    account.getBytes(UTF_8),
                                                    entry.getBytes(UTF_8))));
        }
        return ledger;
    }
}
