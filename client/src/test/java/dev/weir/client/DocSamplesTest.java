// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.samples.DocSamples;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Runs the code samples in [DocSamples] against a [FakeNode]. [ClientDocsTest] checks that they
/// match `docs/guides/clients.md`.
@Timeout(60)
class DocSamplesTest {

    private final FakeGroupCoordinator group = new FakeGroupCoordinator(0);
    private FakeNode node;
    private WeirClient client;
    private DocSamples samples;

    @BeforeEach
    void startAndProduce() throws Exception {
        node = new FakeNode(group);
        node.createTopic("orders", 1);
        group.topic = "orders";
        client = WeirClient.connect(node.address());
        samples = new DocSamples(client);
        samples.produce();
    }

    @AfterEach
    void assertBilledAndCommitted() {
        client.close();
        node.close();
        assertThat(samples.bills()).containsExactly("customer-7: 2 lock gates");
        assertThat(group.committed).containsEntry(0, 1L);
    }

    @Test
    void groupConsumesProducedRecord() {
        samples.consume();
    }

    @Test
    void manualCommitSampleCommits() {
        samples.consumeAndCommit();
    }

    @Test
    void transactionSamplesCommitRecordsAndOffsets() {
        node.createTopic("accounts", 1);
        node.createTopic("invoices", 1);

        samples.transfer();
        samples.consumeInTransactions();

        assertThat(node.transactions.committedValues(node.partition("accounts", 0))).hasSize(2);
        assertThat(node.transactions.committedValues(node.partition("invoices", 0)))
                .containsExactly("invoice for 2 lock gates");
    }

    @Test
    void concurrentHandlerSampleProcessesRecord() {
        samples.run();
    }
}
