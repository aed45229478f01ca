// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.error;

/// Every `ErrorInfo.reason` that a node of this version answers with. `docs/errors.md` is written
/// from this list, and a test holds the page to it.
///
/// A reason never changes its meaning once released, nor the code that a door gives it; new ones
/// may come. A caller that does not know a reason goes by that code.
public enum ErrorReason {
    INVALID_REQUEST(
            Retry.NO,
            "A field is missing, out of its range or contradicts another one.",
            "Correct the fields that `BadRequest` names."),
    INVALID_TOPIC_NAME(
            Retry.NO,
            "A topic name is empty, `.`, `..`, longer than 249 characters or has a character"
                    + " outside `a-z A-Z 0-9 . _ -`.",
            "Choose another name."),
    INVALID_CONFIG(
            Retry.NO,
            "A config key is unknown in this scope or its value is refused.",
            "See `docs/configuration.md` for keys, units and ranges."),
    INVALID_REPLICATION_FACTOR(
            Retry.NO,
            "More replicas were asked for than brokers are live.",
            "Ask for at most as many replicas as brokers are live (`weir cluster describe`), or"
                    + " start more brokers."),
    INVALID_PARTITION_COUNT(
            Retry.NO,
            "A topic's partition count would shrink or is not positive.",
            "Ask for at least as many partitions as the topic has."),
    INVALID_TIMESTAMP(
            Retry.NO,
            "A record's timestamp is more than `message.timestamp.after.max.ms` ahead of the node's"
                    + " clock, or more than `message.timestamp.before.max.ms` behind it; or one of"
                    + " structured records is negative.",
            "Set the sender's clock, or leave the timestamp out."),
    INVALID_RECORD(
            Retry.NO,
            "A record without a key was sent to a compacted topic. No record of its batch was"
                    + " stored.",
            "Set a key on every record, or use a topic with `cleanup.policy=delete`."),
    CORRUPT_BATCH(
            Retry.NO,
            "The bytes of a record batch contradict themselves: CRC, length, record count, offsets,"
                + " a truncated field, or records that do not decompress; or it is transactional."
                + " Nothing of it was stored.",
            "Build the batch again; see `docs/formats.md`."),
    DECOMPRESSED_SIZE_EXCEEDED(
            Retry.NO,
            "The records of a compressed batch are larger than `limit` bytes when they are"
                    + " decompressed. Nothing of it was stored.",
            "Send fewer records at once."),
    UNKNOWN_TOPIC_OR_PARTITION(
            Retry.NO,
            "No topic of this name, or no partition of this number in it. Topics are never created"
                    + " by use.",
            "Create it: `weir topic create NAME`, or check the spelling."),
    UNKNOWN_TOPIC_ID(
            Retry.REFRESH,
            "No topic has this id: it was deleted, and perhaps created again under another id.",
            "Ask for the topic by name."),
    UNKNOWN_BROKER(
            Retry.NO,
            "No broker of this id is registered.",
            "List the brokers: `weir cluster describe`."),
    UNKNOWN_VOTER(
            Retry.NO,
            "The metadata quorum has no voter of this node id and directory id.",
            "List the voters: `weir cluster quorum`."),
    VOTER_EXISTS(
            Retry.NO,
            "The node votes in the metadata quorum with another directory.",
            "Remove that voter first: `weir cluster remove-voter`."),
    QUORUM_AT_RISK(
            Retry.NO,
            "After the change the live voters would be no majority: the cluster could decide"
                    + " nothing any more.",
            "Bring voters back, or add one, first; `weir cluster quorum` shows them."),
    VOTER_NOT_READY(
            Retry.NO,
            "No node with this directory id answers at the new voter's address, or it does not"
                    + " catch up. Nothing was changed.",
            "Start the node, and pass the line that it logs while it waits to be added."),
    VOTER_CHANGE_IN_PROGRESS(
            Retry.YES,
            "Another change of the voters is on its way.",
            "Repeat after the delay in `RetryInfo`."),
    SALVAGE_REQUIRED(
            Retry.NO,
            "Replicas of the partition have lost files. An unclean election would discard the"
                    + " records that are still intact.",
            "Run `weir topic salvage`."),
    SALVAGE_FAILED(
            Retry.NO,
            "The partition needs no salvage, a replica is unavailable, or rebuilding the log"
                    + " failed. No intact record was deleted.",
            "Remove the cause that the message names, and run `weir topic salvage` again."),
    BROKER_IN_USE(
            Retry.NO,
            "The broker is live, or holds replicas.",
            "Stop it for good. Replicas cannot be moved yet: delete the topics, or keep the node id"
                    + " and replace the machine."),
    TOPIC_EXISTS(Retry.NO, "A topic of this name exists.", "Use it, or choose another name."),
    OFFSET_OUT_OF_RANGE(
            Retry.NO,
            "The offset is below the log start or beyond the log end.",
            "Start at an offset from `log_start` to `high_watermark`."),
    POLICY_VIOLATION(
            Retry.NO,
            "The topic's `cleanup.policy` is `compact`: it keeps the last record of each key,"
                    + " however old it is.",
            "Send a record of the key without a value, or add `delete` to the policy."),
    DELETION_NOT_CONFIRMED(
            Retry.NO,
            "The configuration change would delete stored records, or a partition leader could not"
                    + " report whether it would. Nothing was changed.",
            "Review the `deletion_plan` that `validate_only` returns, then set `allow_deletion`"
                    + " (`--dry-run` and `--yes` on the command line)."),
    NODE_UNREACHABLE(
            Retry.NO,
            "The request concerns the files of one node, which did not respond or could not carry"
                    + " it out.",
            "Check that the node runs (`weir cluster describe`) and read its log, then retry."),
    METADATA_OFFSET_UNAVAILABLE(
            Retry.NO,
            "The metadata history does not reach back to this offset, or it was never written.",
            "Ask for an offset from `earliest` to `latest`."),
    METADATA_OFFSET_NOT_REACHED(
            Retry.YES,
            "The node's metadata did not reach `min_metadata_offset` within the call's deadline.",
            "Repeat the call, or ask another node."),
    MESSAGE_TOO_LARGE(
            Retry.NO,
            "A record, batch or message is larger than `limit` bytes. (A message above the"
                    + " transport's limit ends its call without this reason: gRPC refuses it before"
                    + " Weir sees it.)",
            "Send less at once; the limits are in `GetServerInfo`."),
    CREDIT_OVERRUN(
            Retry.YES,
            "The sender sent more bytes on a produce stream than it had credit for. The request was"
                    + " not processed; the stream goes on.",
            "Wait for credit before sending; see `docs/protocol.md`."),
    NODE_OVERLOADED(
            Retry.YES,
            "The node holds as many requests as its memory budget or a queue allows. Nothing of the"
                    + " request was processed.",
            "Repeat after the delay in `RetryInfo`."),
    SUBSCRIPTION_LIMIT(
            Retry.NO,
            "A fetch stream, or the node, has as many subscriptions as allowed.",
            "Unsubscribe, or open another stream if the limit is that of the stream."),
    WATCH_LIMIT(
            Retry.YES,
            "The node serves as many metadata watches as allowed.",
            "Ask another node, or repeat later."),
    WATCH_TOO_SLOW(
            Retry.YES,
            "A metadata watch was read so slowly that its queue filled.",
            "Watch again with `after_offset` set to the last offset seen."),
    PARTITION_LIMIT(
            Retry.NO,
            "One request asks for more partitions than allowed.",
            "Ask for fewer; `QuotaFailure` says what was passed."),
    LOG_DIR_FULL(
            Retry.YES,
            "The disk of the partition's leader is full, or too few replicas are in sync because"
                    + " their disks are. Nothing was stored; reads go on.",
            "Free space or delete topics, then repeat."),
    LOG_DIR_OFFLINE(
            Retry.YES,
            "The directory that holds the partition failed and takes no more records.",
            "Replace or repair the disk; the node's log names the first error."),
    STORED_BATCH_CORRUPT(
            Retry.NO,
            "Stored bytes are not what was written, and no other replica in sync has them. They are"
                    + " not served.",
            "Bring another replica back: they are mended with its records. Or do without the"
                    + " records: read on at `next_offset`, or have batches like this left out"
                    + " (`skip_corrupt`, `weir consume --skip-corrupt`)."),
    NOT_LEADER(
            Retry.REFRESH,
            "This node does not lead the partition, or not yet in the leader epoch that the"
                    + " caller named.",
            "Refresh metadata and go to `leader_hint`."),
    FENCED_LEADER_EPOCH(
            Retry.REFRESH,
            "The caller named a leader epoch below the leader's.",
            "Refresh metadata and repeat with the epoch in `epoch`."),
    NO_LEADER(
            Retry.YES,
            "No replica of the partition can lead it now, or its leader is still opening its log.",
            "Repeat; `weir explain partition` says who is missing, and why."),
    NOT_ENOUGH_REPLICAS(
            Retry.YES,
            "Fewer replicas are in sync than `min.insync.replicas` asks for. Nothing was stored.",
            "Repeat; start the missing brokers: `weir explain partition` names them."),
    HIGH_WATERMARK_NOT_READY(
            Retry.YES,
            "A new leader does not know its high watermark yet.",
            "Repeat after the delay in `RetryInfo`."),
    OUTCOME_UNKNOWN(
            Retry.SEQUENCED,
            "The records were appended, but the node cannot say whether they stay: it lost"
                    + " leadership, its disk or its time to answer.",
            "A sequenced request may be repeated as it is; an unsequenced one may be stored"
                    + " twice."),
    OUT_OF_ORDER_SEQUENCE(
            Retry.NO,
            "The batch's sequence does not follow the producer's last one in this partition.",
            "Send the batch that has `expected_sequence` first, or take a new epoch with"
                    + " `InitProducer`."),
    UNKNOWN_PRODUCER_ID(
            Retry.NO,
            "The partition holds no state of this producer id and epoch: none was sent, or it"
                    + " expired.",
            "Take a new epoch with `InitProducer` and start at sequence 0."),
    PRODUCER_FENCED(
            Retry.NO,
            "A newer epoch of this producer id has written or was given out.",
            "Stop: another instance took over this producer id."),
    NOT_COORDINATOR(
            Retry.YES,
            "The group's coordinator is changing: its new one reads the group's records, or there"
                    + " is none while a partition of `__consumer_offsets` has no leader.",
            "Open the stream again, with the member id, or repeat the call. Go on reading"
                    + " meanwhile."),
    UNKNOWN_GROUP(
            Retry.NO,
            "The group has neither members nor offsets.",
            "List the groups: `weir group list`."),
    UNKNOWN_MEMBER(
            Retry.NO,
            "The group has no such member: it left, or was away for too long. Others have its"
                    + " partitions.",
            "Stop reading, and join again without a member id."),
    MEMBER_MOVED(
            Retry.NO,
            "The same member id joined on another stream.",
            "Use that stream. Two programs must not share a member id."),
    REBALANCE_TIMED_OUT(
            Retry.NO,
            "The member did not acknowledge within its rebalance timeout an assignment that took"
                    + " partitions away. Others have its partitions.",
            "Join again without a member id; process less at a time, or ask for a longer timeout."),
    FENCED_MEMBER_EPOCH(
            Retry.NO,
            "Offsets were not committed because the partitions are no longer the member's."
                    + " `rejected_partitions` names them; those of other partitions were.",
            "Nothing: the partition's new owner goes on at the last offset that was committed."),
    INSTANCE_ID_IN_USE(
            Retry.NO,
            "A live member of the group has this instance id.",
            "Give each member an instance id of its own, or none."),
    GROUP_FULL(
            Retry.NO,
            "The group has as many members as it may, or its coordinator has no memory for more"
                    + " groups, members or offsets.",
            "Use fewer members, delete unused groups, or increase `WEIR_HEAP`."),
    GROUP_NOT_EMPTY(
            Retry.NO,
            "Members own what was to be changed or forgotten.",
            "Stop the group's members first; `weir group describe` shows them."),
    NO_CONTROLLER(
            Retry.YES,
            "No controller is active now, or it did not respond to a request that is safe to"
                    + " retry.",
            "Repeat after the delay in `RetryInfo`."),
    CHANGE_OUTCOME_UNKNOWN(
            Retry.NO,
            "The controller was lost while it decided a change: it may or may not have been made.",
            "Look at the topic or config, then decide."),
    UNAUTHENTICATED(Retry.NO, "The caller did not say who it is.", "Send credentials."),
    ACL_DENIED(
            Retry.NO,
            "The principal may not do this. The answer is the same for things that do not exist.",
            "Ask an administrator."),
    IDLE_STREAM(
            Retry.YES,
            "A stream said nothing for longer than `stream_idle_ms`.",
            "Open it again when there is something to say."),
    NODE_NOT_READY(
            Retry.YES,
            "The node is starting.",
            "Repeat after the delay in `RetryInfo`, or ask another node."),
    NODE_STOPPING(
            Retry.YES, "The node is shutting down and takes no new work.", "Ask another node."),
    WRONG_CLUSTER(
            Retry.NO,
            "The call names another cluster in its metadata entry `weir-cluster-id` than the one"
                    + " that the node belongs to. Nothing of it was read.",
            "Go through a node that is known to be of the cluster, and set `advertised.address` of"
                    + " its nodes to what their clients can reach."),
    UNSUPPORTED(Retry.NO, "This version does not do that.", "Check `features` in `GetServerInfo`."),
    INTERNAL_ERROR(Retry.NO, "A defect of the node; its log has the details.", "Report it.");

    /// What a caller may do about an error without a person.
    public enum Retry {
        /// The same call fails again.
        NO("no"),
        /// The same call may succeed later.
        YES("yes"),
        /// After asking for metadata again.
        REFRESH("after a metadata refresh"),
        /// Only when the request carries a sequence.
        SEQUENCED("with a sequence");

        private final String label;

        Retry(String label) {
            this.label = label;
        }

        /// For the page of errors.
        public String label() {
            return label;
        }
    }

    private final Retry retry;
    private final String description;
    private final String remedy;

    ErrorReason(Retry retry, String description, String remedy) {
        this.retry = retry;
        this.description = description;
        this.remedy = remedy;
    }

    /// Whether repeating can help.
    public Retry retry() {
        return retry;
    }

    /// What happened, in Markdown.
    public String description() {
        return description;
    }

    /// What the caller can do, in Markdown.
    public String remedy() {
        return remedy;
    }
}
