// SPDX-License-Identifier: Apache-2.0
package com.example.bank;

import static com.example.bank.Transfers.ACCOUNTS;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.ConsumerConfig;
import dev.weir.client.WeirClient;
import dev.weir.testing.WeirExtension;
import dev.weir.testing.WeirTestServer;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

class TransfersTest {

    @RegisterExtension
    static final WeirExtension WEIR =
            new WeirExtension(WeirTestServer.builder().topic("accounts", 3));

    @Test
    @Timeout(60)
    void transferDebitsOneAccountAndCreditsTheOther() {
        try (var client = WeirClient.connect(WEIR.bootstrapServers());
                var transfers = new Transfers(client);
                var consumer = client.consumer(ConsumerConfig.of("test", "accounts"))) {
            transfers.transfer("alice", "bob", 100);

            var balances = new HashMap<String, Long>();
            while (balances.size() < 2) {
                for (var record : consumer.poll(Duration.ofSeconds(1))) {
                    balances.merge(ACCOUNTS.key(record), ACCOUNTS.value(record), Long::sum);
                }
            }
            assertThat(balances).isEqualTo(Map.of("alice", -100L, "bob", 100L));
        }
    }
}
