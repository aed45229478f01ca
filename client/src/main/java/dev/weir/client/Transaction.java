// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.Map;

/// An open transaction, through which an application sends records and commits consumer offsets
/// atomically. [Transactions#run] passes it to the application's callback ([TransactionBody]), and
/// it is valid only until that callback returns.
///
/// `send` is thread-safe. If the callback lets other threads use the transaction, it must wait for
/// them to finish before it returns.
public interface Transaction {

    /// Adds a record to the transaction and sends it asynchronously. If it cannot be stored, the
    /// transaction aborts. Blocks under the same conditions as [Producer#send(ProducerRecord)].
    ///
    /// @throws ClientException if the transaction has already failed, or the record was not
    ///   accepted, as for [Producer#send(ProducerRecord)]. The body can catch a permanent rejection
    ///   of this record, such as `RecordTooLarge`, and commit without it.
    /// @throws IllegalStateException if the transaction has ended
    void send(ProducerRecord record);

    /// Like [#send(ProducerRecord)], and reports the record's offset to `callback` before the
    /// transaction ends. A receipt does not mean that the transaction will commit.
    void send(ProducerRecord record, SendCallback callback);

    /// Commits offsets of the consumer's group if the transaction commits. The transaction aborts
    /// with `FENCED_MEMBER_EPOCH` or `UNKNOWN_MEMBER` if the consumer no longer owns one of the
    /// partitions. Does not block. Must be called on the thread that polls the consumer.
    ///
    /// Poll before [Transactions#run], not in the body, which may be repeated. The consumer's
    /// position is not changed: if `run` throws, seek back to the first record of the transaction
    /// or close the consumer. [Consumer#transform] does all of this itself.
    ///
    /// @param offsets the offset of the next record to read in each partition: the last processed
    ///   offset plus one
    /// @throws ClientException if the transaction has already failed, or a partition is not
    ///   assigned to the consumer
    /// @throws IllegalStateException if the consumer commits automatically, or the transaction has
    ///   ended
    void commitOffsets(Consumer consumer, Map<TopicPartition, Long> offsets);
}
