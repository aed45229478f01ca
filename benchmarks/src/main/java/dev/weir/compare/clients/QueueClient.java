// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.clients;

/// A common interface to the clients that the work queue benchmark compares. An instance belongs to
/// one backlog of records on one cluster. Only [#startWorker] may be called concurrently.
public interface QueueClient {
    /// Receives the events of one worker, on any thread.
    interface Listener {
        /// Reports that the cluster has confirmed a record's acceptance, or only that the worker
        /// has accepted the record if the protocol has no confirmation.
        void onAccepted(int partition, long offset);

        /// Reports that the acknowledgement of a record has failed.
        void onUnconfirmed();

        /// Reports an error that has stopped the worker.
        void onFailure(Throwable error);
    }

    /// Makes the whole backlog available to a new group of workers, and blocks until it is.
    void prepare(String group);

    /// Starts a worker that has its own connections and accepts each record immediately.
    ///
    /// @param prefetch the number of records that the worker asks for in advance
    /// @return an action that stops the worker and waits for it; it may run on any thread
    Runnable startWorker(String group, int prefetch, Listener listener);
}
