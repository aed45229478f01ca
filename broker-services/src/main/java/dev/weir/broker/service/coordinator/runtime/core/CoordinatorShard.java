// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime.core;

import dev.weir.metadata.image.ClusterImage;

import java.util.List;

/// The deterministic state machine of one partition of a coordinator's topic, for one leader epoch.
///
/// ```
///   replay* ─▶ onLoaded ─▶ (handle | onMetadataChanged | tick | drain)* ─▶ close
/// ```
///
/// A shard changes its state at once and accumulates the resulting records and effects, such as
/// responses, until the next [#drain]. Changes are never undone: if an append fails or a method
/// throws, the runtime closes the shard and replays the log into a new one.
///
/// Not thread-safe: used only on the coordinator thread.
///
/// @param <E> the type of events
/// @param <F> the type of effects
/// @param <R> the type of records; compaction keeps only the last one for each key
public interface CoordinatorShard<E, F extends CoordinatorShard.Effect, R> {

    /// A message from a shard. As part of a [Result], it is delivered only after all earlier
    /// records are committed.
    interface Effect {

        /// The recipient of an effect that is not for a stream or call. No call has this id.
        long NO_CALL = 0;

        /// Returns the id of the stream or call that receives this effect, or [#NO_CALL].
        long recipient();

        /// Returns whether this is the last effect for its recipient.
        boolean isFinal();
    }

    /// The records and effects that a shard accumulated between two calls of [#drain].
    interface Result<F, R> {

        /// Returns the records to append, in order. A failure may leave any prefix in the log.
        List<R> records();

        /// Returns whether the effects may be delivered without the records if the partition
        /// refuses writes, because it has too few in-sync replicas or its disk is full. Only
        /// records that have not changed the state can be optional.
        default boolean areRecordsOptional() {
            return false;
        }

        /// Called before [#onCommitted] if the partition has refused optional records.
        ///
        /// @param committedCount the number of leading records that are committed nevertheless
        default void onRefused(int committedCount) {}

        /// Returns the effects to deliver, in order. Called once, when all records are committed.
        List<F> onCommitted(CoordinatorTimestamp time);
    }

    /// Applies a record that was read from the log. Records are replayed in log order.
    void replay(R record);

    /// Called after the last [#replay].
    ///
    /// @param lastEpoch the leader epoch of the last committed batch; 0 if the log is empty
    default void onReplayed(int lastEpoch) {}

    /// Starts coordinating after the whole log has been replayed.
    ///
    /// @param image at least as new as the image on which any replayed record is based
    void onLoaded(ClusterImage image, CoordinatorTimestamp time);

    /// Provides, before each event, the up-to-date share of the disk that stores the shard.
    default void setDiskShare(DiskReserveShare share) {}

    /// Handles an event.
    void handle(E event, CoordinatorTimestamp time);

    /// Observes the event of a node that is rejected because it arrives before [#onLoaded]. This
    /// can only cause [immediate effects][#takeImmediateEffects].
    default void onEventWhileLoading(E event, ClusterImage image, CoordinatorTimestamp time) {}

    /// Returns whether the event means that its stream or call has no client left to respond to.
    boolean isDisconnect(E event);

    /// Applies a newer metadata image.
    void onMetadataChanged(ClusterImage image, CoordinatorTimestamp time);

    /// Expires the state whose timeout has passed.
    void tick(CoordinatorTimestamp time);

    /// Returns the monotonic time at which a [#tick] is next needed, or [Long#MAX_VALUE] if never.
    long deadlineMs();

    /// Returns what has accumulated since the last call. Called after each input or, if the
    /// previous result is still being appended, once after its commit, so costly work can be
    /// deferred to it.
    Result<F, R> drain(CoordinatorTimestamp time);

    /// Removes and returns the effects that depend on no uncommitted record. Called after each
    /// input, even during an append, so they can overtake other effects.
    default List<F> takeImmediateEffects() {
        return List.of();
    }

    /// Returns the estimated heap usage, in constant time, without the memory that the shard
    /// reserves itself. Also called during the replay.
    default long usedBytes() {
        return 0;
    }

    /// Releases the shard's resources. Called once, possibly before [#onLoaded].
    void close();
}
