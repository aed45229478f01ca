// SPDX-License-Identifier: Apache-2.0
package dev.weir.benchmarks;

import dev.weir.client.Delivery;
import dev.weir.client.WeirClient;
import dev.weir.client.WorkerConfig;
import dev.weir.compare.clients.QueueClient;

/// Runs the workers of the work queue benchmark with Weir's Java client, over gRPC. The
/// `benchmarks/compare` module loads this class by name.
public record WeirQueueClient(String bootstrap, String topic) implements QueueClient {
    @Override
    public void prepare(String group) {
        // A new share group starts at the first record by default.
    }

    @Override
    public Runnable startWorker(String group, int prefetch, Listener listener) {
        var client = WeirClient.connect(bootstrap);
        var config = WorkerConfig.of(group, topic).withMaxUnacknowledged(prefetch);
        var worker = client.worker(config, delivery -> accept(delivery, listener));
        worker.terminated()
                .exceptionally(
                        error -> {
                            listener.onFailure(error);
                            return null;
                        });
        return () -> {
            worker.close();
            client.close();
        };
    }

    private static void accept(Delivery delivery, Listener listener) {
        int partition = delivery.record().partition().partition();
        long offset = delivery.record().record().offset();
        delivery.accept()
                .whenComplete(
                        (_, error) -> {
                            if (error == null) {
                                listener.onAccepted(partition, offset);
                            } else {
                                listener.onUnconfirmed();
                            }
                        });
    }
}
