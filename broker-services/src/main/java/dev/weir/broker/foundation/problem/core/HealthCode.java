// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.problem.core;

import static dev.weir.broker.foundation.problem.core.HealthCode.Trait.BLOCKS_RESTART;
import static dev.weir.broker.foundation.problem.core.HealthCode.Trait.BROKEN;
import static dev.weir.broker.foundation.problem.core.HealthCode.Trait.DEGRADED;
import static dev.weir.broker.foundation.problem.core.HealthCode.Trait.EXPLAIN;
import static dev.weir.broker.foundation.problem.core.HealthCode.Trait.MAY_FAIL_REQUESTS;
import static dev.weir.broker.foundation.problem.core.HealthCode.Trait.MAY_NAME_TOPICS;
import static dev.weir.broker.foundation.problem.core.HealthCode.Trait.NOTICE;

import dev.weir.common.StableConstants;

import java.util.Arrays;
import java.util.Set;

/// The catalogue of the codes that operators see: those of health findings, of notices and of `weir
/// explain`. The names are public and stable. They are sent by name, so their order has no meaning.
///
/// Each code stands below its remedy. A condition whose remedy is already here gets no new code: it
/// uses the existing one, with another [Trait] if necessary, and its message gives the details.
/// `HealthCodeTest` enforces this, and generates `docs/reference/codes.md` from the comments.
@StableConstants
public enum HealthCode {
    // Section: Metadata quorum

    // Remedy: Run `weir cluster quorum`. Start the voters that are down, and check the network
    // between the others.
    /// No active controller is known, or none is in contact with a majority of the voters. Leader
    /// elections and ISR changes are not possible.
    NO_CONTROLLER(BROKEN, EXPLAIN),
    /// The last known leader of the metadata quorum does not respond.
    CONTROLLER_UNRESPONSIVE(BROKEN),
    /// A voter has not responded to the controller for 4 seconds.
    VOTER_UNREACHABLE(DEGRADED, BLOCKS_RESTART),

    // Remedy: [Correct the recorded address](docs/guides/recovery.md#a-voter-has-a-wrong-address).
    /// A voter on another host is recorded with a loopback address.
    VOTER_ADDRESS_LOOPBACK(DEGRADED, BLOCKS_RESTART),

    // Remedy: Run the [`weir cluster voters`](docs/guides/operations.md#change-the-voters) command
    // that the message names.
    /// At least three nodes are running, but fewer than three are voters.
    TOO_FEW_VOTERS(DEGRADED, BLOCKS_RESTART),
    /// The loss of one rack would stop the metadata quorum, and other voters would avoid that.
    QUORUM_NOT_FAULT_TOLERANT(NOTICE),

    // Remedy: [Choose which history to keep](docs/guides/recovery.md#metadata-has-diverged).
    /// Two voters have committed different metadata.
    METADATA_DIVERGED(BROKEN, MAY_NAME_TOPICS),

    // Remedy: [Decide how the node
    // continues](docs/guides/recovery.md#the-metadata-does-not-continue-a-nodes-timeline).
    /// The metadata was rolled back, or the cluster was formed again. A node holds records of the
    /// earlier state.
    TIMELINE_MISMATCH(BROKEN),

    // Section: Nodes

    // Remedy: Start the node. If it is running, check its log and its network.
    /// A node is down, starting or disconnected. It is fenced, has not registered since it
    /// restarted, or is a voter that has never registered as a broker.
    NODE_DOWN(DEGRADED, BLOCKS_RESTART),
    /// One node cannot reach another at its internal address.
    NODE_UNREACHABLE(DEGRADED, BLOCKS_RESTART, MAY_FAIL_REQUESTS),
    /// A node has not received or applied a metadata change.
    METADATA_STALE(DEGRADED, BLOCKS_RESTART, MAY_FAIL_REQUESTS),
    /// The leader did not respond. The response lacks the information that only the leader has.
    LEADER_UNRESPONSIVE(EXPLAIN),
    /// The replica's node is not registered.
    REPLICA_UNREGISTERED(EXPLAIN),
    /// The replica's node has completed or started a controlled shutdown.
    REPLICA_STOPPED(EXPLAIN),
    /// The replica's node is fenced. The controller receives no heartbeats from it.
    REPLICA_FENCED(EXPLAIN),
    /// The replica's node is running but has no replication session with the leader.
    REPLICA_WITHOUT_SESSION(EXPLAIN),

    // Remedy: Check the node's disks and CPU load with `iostat` and `dmesg`. If the delay lasts,
    // [drain the node](docs/guides/runbook.md#weirnodestalled) or give it faster hardware.
    /// A flush, a queued task or a file system query on a node is blocked.
    NODE_STALLED(DEGRADED, BLOCKS_RESTART, MAY_FAIL_REQUESTS),
    /// A leader's high watermark is not advancing. The leader has uncommitted records.
    HIGH_WATERMARK_STALLED(BROKEN),
    /// `records` appended records have been waiting for more than 500 ms to be replicated to
    /// `nodes`, which have all records below `offset`.
    HIGH_WATERMARK_HELD_BACK(EXPLAIN),
    /// The leader's disk is saturated, and a flush takes `duration_ms` on average. It has been
    /// flushing for most of the last 10 seconds.
    DISK_SATURATED(EXPLAIN),

    // Remedy: [Correct the TLS settings of both
    // nodes](docs/guides/security.md#nodes-cannot-connect-over-tls).
    /// A node cannot connect to another because of TLS.
    PEER_TLS_FAILED(DEGRADED, BLOCKS_RESTART),

    // Remedy: Advertise an address that leads only to that node and that its users can reach.
    /// Two unfenced nodes advertise the same address.
    DUPLICATE_ADDRESS(BROKEN),
    /// No other node can connect to a node's client address.
    CLIENT_ADDRESS_UNREACHABLE(DEGRADED, MAY_FAIL_REQUESTS),

    // Remedy: [Stop the duplicate, or give it another
    // id](docs/guides/recovery.md#a-node-is-refused-as-a-duplicate).
    /// A newly formatted process has the `node.id` of a running voter.
    DUPLICATE_NODE_ID(DEGRADED),
    /// In the last 10 minutes, the controller rejected a duplicate node.
    REGISTRATION_REJECTED(DEGRADED),

    // Remedy: Look up the reason in the [list of errors](docs/reference/errors.md).
    /// A node keeps rejecting connections or requests through no fault of the client. This covers
    /// produce, fetch and group requests.
    REQUESTS_FAILING(DEGRADED, MAY_FAIL_REQUESTS),

    // Remedy: Increase [`WEIR_HEAP`](docs/guides/deploy.md#heap-size), or delete unused state.
    /// A node cannot report all of its groups or partitions. It is still loading groups or is too
    /// busy, which both end by themselves, or the reports of the largest groups do not fit the
    /// heap.
    REPORT_INCOMPLETE(DEGRADED),
    /// A node spends too much time in [garbage collection
    /// pauses](docs/guides/runbook.md#weirgcoverloaded).
    GC_OVERLOADED(DEGRADED),
    /// Some groups, transactional ids or schemas are unavailable, because their coordinator [has no
    /// memory to load them](docs/guides/limits.md#memory).
    COORDINATOR_STATE_TOO_LARGE(BROKEN),

    // Remedy: [Raise the limit](docs/guides/limits.md) that the message names, or use less of it.
    /// A node uses at least 80% of a monitored limit.
    LIMIT_NEARLY_REACHED(DEGRADED),
    /// A share group's delivery from some partitions is paused at a limit. No record is dropped.
    SHARE_LIMIT_REACHED(EXPLAIN),

    // Remedy: Synchronize the [clocks](docs/guides/operations.md#clocks), for example with NTP.
    /// A node's clock has jumped forward or disagrees with the other nodes. Time-based deletion is
    /// suspended.
    CLOCK_UNRELIABLE(DEGRADED, EXPLAIN),

    // Remedy: [Repair the destination of the output](docs/guides/monitoring.md#logs).
    /// A node drops log lines. Its standard error is blocked or cannot be written.
    LOG_OUTPUT_FAILING(DEGRADED),

    // Remedy: [Install valid certificate files](docs/guides/runbook.md#weircertificateexpiring).
    /// A node's certificate or its issuer expires within 60 days, or has expired (broken).
    CERTIFICATE_EXPIRING(DEGRADED, BROKEN),
    /// A node's TLS files have been [invalid](docs/guides/security.md#renew-certificates) for 30
    /// seconds. It uses the previous ones, but could not restart.
    TLS_RELOAD_FAILING(DEGRADED),

    // Section: Disks

    // Remedy: [Repair or replace the disk](docs/guides/runbook.md#weirdiskfailed), and restart the
    // node.
    /// A data directory has had an I/O error, is missing, or is offline for lack of space.
    DISK_FAILED(BROKEN),
    /// The leader's log directory has failed. Writes are rejected; reads continue as far as the
    /// disk allows.
    LOG_DIR_OFFLINE(EXPLAIN),
    /// The replica's log directory had an I/O error.
    REPLICA_DIRECTORY_FAILED(EXPLAIN),

    // Remedy: [Free up bytes or inodes](docs/guides/storage.md#full-disks), or lower
    // `retention.bytes` of a large topic.
    /// A disk is out of space or inodes. A data disk has less than 72 MiB free, a separate metadata
    /// disk less than 16 MiB, or either has fewer than 64 free inodes. Also reported if writes
    /// fail, a data directory is offline, or a voter has stopped voting, for lack of space.
    DISK_FULL(BROKEN),
    /// Less than 10% of a data disk's bytes, or of any disk's inodes, is free. Inodes are measured
    /// only on Linux.
    DISK_NEARLY_FULL(DEGRADED),
    /// A disk is nearly full, and rejects the writes of the user or topic that holds most of it.
    OWNER_AT_DISK_LIMIT(DEGRADED, MAY_NAME_TOPICS),
    /// The leader rejected the latest write because its disk is full. Reads continue.
    LOG_DIR_FULL(EXPLAIN),

    // Section: Partitions and replicas

    // Remedy: Bring back the missing replicas. `weir explain partition` gives the cause for each.
    /// Some partitions have no leader.
    PARTITIONS_OFFLINE(BROKEN),
    /// Some partitions have fewer in-sync replicas than `min.insync.replicas`. They reject writes
    /// with `acks=all`.
    PARTITIONS_UNDER_MIN_ISR(BROKEN),
    /// A replica on a running node is out of sync. Its partition has fewer in-sync replicas than
    /// its replication factor.
    PARTITIONS_UNDER_REPLICATED(DEGRADED, BLOCKS_RESTART),
    /// The partition is offline until any one of `nodes` returns. Each of them has all acknowledged
    /// records.
    NO_LEADER_ONE_NEEDED(EXPLAIN),
    /// The partition is offline until all of `nodes` return. The one with the longest log is then
    /// elected.
    NO_LEADER_ALL_NEEDED(EXPLAIN),
    /// The replica cannot lead, because it may lack acknowledged records. The partition is offline.
    REPLICA_INCOMPLETE(EXPLAIN),
    /// The ISR is smaller than `min.insync.replicas`. Writes with `acks=all` are rejected and
    /// nothing is committed. `nodes` are the replicas outside the ISR.
    NOT_ENOUGH_REPLICAS(EXPLAIN),

    // Remedy: Decide whose records to keep, and follow the steps of `weir explain partition`. They
    // may include an [unclean election](docs/guides/recovery.md#offline-partitions).
    /// The partition is offline, and no replica is known to have all acknowledged records.
    NO_LEADER_NONE_COMPLETE(EXPLAIN),
    /// A replica has [committed records that its leader
    /// lacks](docs/guides/runbook.md#weirreplicaahead).
    REPLICAS_AHEAD(DEGRADED),
    /// The replica has committed records, starting at `offset`, that the leader lacks. It keeps
    /// them and does not replicate from the leader.
    REPLICA_AHEAD(EXPLAIN),

    // Remedy: Read the node's log, and start a replica with an intact copy. If there is none,
    // [salvage the partition](docs/guides/recovery.md#all-replicas-have-lost-files).
    /// A node cannot open or use a replica.
    REPLICAS_OFFLINE(BROKEN),
    /// A replica has [corrupt records](docs/guides/runbook.md#weirrecordscorrupt) that have not
    /// been repaired yet.
    REPLICAS_CORRUPT(DEGRADED, MAY_FAIL_REQUESTS),
    /// The partition is offline although this replica is eligible and its node is running. Either
    /// the election is in progress or the node cannot use the replica.
    REPLICA_UNUSABLE(EXPLAIN),
    /// The stored batch is corrupt and is not served.
    RECORD_CORRUPT(EXPLAIN),

    // Remedy: Find the partition that is unavailable, and run `weir explain partition` for it.
    /// A node cannot write the [audit log](docs/guides/security.md#audit-log). It has been unable
    /// to for about 10 seconds.
    AUDIT_LOG_FAILING(DEGRADED),
    /// The group coordinator did not respond. Members receive no new assignments, and commits are
    /// delayed.
    GROUP_COORDINATOR_UNRESPONSIVE(EXPLAIN),
    /// Some of a group's partitions are unavailable. Their high watermark is unknown, because they
    /// are offline or their leader does not report it yet. Or a share group cannot read them.
    GROUP_PARTITIONS_UNAVAILABLE(EXPLAIN),

    // Remedy: Restore what is missing, and then run [`weir cluster
    // acknowledge-loss`](docs/guides/recovery.md#possible-data-loss).
    /// A partition may lack acknowledged records, as after an unclean election. Until an operator
    /// acknowledges this, Kafka's share consumers wait on that partition. `weir explain` also uses
    /// this code for a quorum recovery.
    POSSIBLE_DATA_LOSS(DEGRADED, EXPLAIN, MAY_FAIL_REQUESTS),
    /// A quorum recovery may have lost records and metadata changes. Until an operator acknowledges
    /// this, Kafka's share consumers, reads below a local log start and deletions of objects wait.
    QUORUM_RECOVERED(DEGRADED, MAY_FAIL_REQUESTS),

    // Remedy: [Export or restore](docs/guides/recovery.md#quarantined-records) what you need with
    // `weir quarantine`, and discard the rest.
    /// A node has [partitions that are not in the cluster's
    /// metadata](docs/guides/recovery.md#orphaned-partitions).
    ORPHANED_PARTITIONS(DEGRADED),
    /// A node keeps quarantined records, which may be the last copy. The finding gives their size.
    RECORDS_QUARANTINED(DEGRADED),

    // Remedy: Remove the obstacle to [compaction](docs/guides/storage.md#compaction) that the
    // finding states.
    /// The compaction backlog of a replica keeps growing or has stalled, or a batch keeps [expired
    /// tombstones](docs/guides/storage.md#tombstones).
    COMPACTION_BEHIND(DEGRADED, MAY_NAME_TOPICS),

    // Section: Layout, configuration and planned operations

    // Remedy: Start the target node, or [change or cancel the
    // reassignment](docs/guides/runbook.md#weirreassignmentblocked).
    /// Some reassignments cannot finish until a node returns or an operator acts.
    REASSIGNMENTS_BLOCKED(DEGRADED),
    /// A reassignment cannot finish until `nodes` return, the partition has a leader, or its target
    /// is changed.
    REASSIGNMENT_BLOCKED(EXPLAIN),

    // Remedy: If `weir cluster decommission ID` was interrupted, run it again.
    /// A decommission is not progressing. The node has no replicas left, or has some that are not
    /// being reassigned.
    DECOMMISSION_UNFINISHED(NOTICE),

    // Remedy: Switch the machine off.
    /// A decommissioned node is still running.
    NODE_DECOMMISSIONED(NOTICE),

    // Remedy: Add the address in the notice to `cluster.bootstrap` on all nodes.
    /// The responding node has a [static configuration](docs/guides/containers.md#add-a-node) that
    /// omits a registered node.
    NODES_NOT_LISTED(NOTICE),

    // Remedy: Set `broker.rack` on every node, and use at least three
    // [racks](docs/guides/deploy.md#racks).
    /// Only some nodes have `broker.rack`.
    NODES_WITHOUT_RACK(NOTICE),
    /// The nodes are in two racks. Surviving the loss of either needs a third.
    TOO_FEW_RACKS(NOTICE),

    // Remedy: Run `weir topic alter TOPIC --replication-factor 3`. With three replicas or more,
    // lower `min.insync.replicas`.
    /// Some topics have only one replica. Reported only with at least three nodes.
    SINGLE_REPLICA_TOPICS(NOTICE),
    /// The loss of one node or rack would leave a topic below `min.insync.replicas`. That holds
    /// wherever its replicas are placed. Reported only with at least three nodes.
    TOPICS_WITHOUT_SPARE_REPLICA(NOTICE),

    // Remedy: Run `weir cluster balance`.
    /// The loss of one rack would stop a partition that has more replicas there than necessary.
    REPLICAS_SHARE_RACK(NOTICE),

    // Remedy: [Remove the line from the file, or give the cluster its
    // value](docs/guides/storage.md#topic-defaults).
    /// A topic default in a node's configuration file differs from the cluster's value.
    TOPIC_DEFAULTS_DIFFER(DEGRADED),

    // Remedy: Start the nodes that the finding names, or remove those that will not return.
    /// Default retention is suspended until all nodes have reported their topic defaults.
    TOPIC_DEFAULTS_PENDING(DEGRADED),

    // Remedy: Run `weir cluster upgrade --finalize` when you no longer need to downgrade.
    /// All nodes support a higher feature level.
    UPGRADE_NOT_FINALIZED(NOTICE),

    // Section: Tiered storage

    // Remedy: Correct the object store's error, which `weir cluster health` shows: its address,
    // credentials, permissions or capacity.
    /// A leader [cannot download records](docs/guides/runbook.md#weirremotereadfailing). The
    /// message has the offsets and the error. A missing or corrupt object is reported until it is
    /// read or expires, or the leader changes or restarts.
    REMOTE_READ_FAILING(DEGRADED, MAY_FAIL_REQUESTS, MAY_NAME_TOPICS),
    /// A tiered partition's [uploads fail, hang or fall
    /// behind](docs/guides/runbook.md#weirremoteuploadstuck). The finding gives the store's error,
    /// the backlog and the time until the disk is full.
    REMOTE_UPLOAD_STUCK(DEGRADED, MAY_NAME_TOPICS),
    /// Expired objects, orphans or the objects of a deleted topic [cannot be
    /// deleted](docs/guides/runbook.md#weirremotecleanupstuck).
    REMOTE_CLEANUP_STUCK(DEGRADED, MAY_NAME_TOPICS),
    /// The offset is only in tiered storage, and the leader did not download it.
    RECORD_NOT_DOWNLOADED(EXPLAIN),

    // Remedy: [Resolve the conflict](docs/guides/runbook.md#weirremotelogconflict).
    /// The object store contradicts the metadata. The leader neither uploads nor deletes.
    REMOTE_LOG_CONFLICT(BROKEN, MAY_NAME_TOPICS),

    // Remedy: [Put the object back, or move the consumers past its
    // offsets](docs/guides/runbook.md#weirremoterecordslost).
    /// An object is missing, or records were unreadable before their upload. The finding gives the
    /// offsets.
    REMOTE_RECORDS_LOST(DEGRADED, MAY_FAIL_REQUESTS, MAY_NAME_TOPICS),

    // Section: Clients, transactions and schemas

    // Remedy: [Find the client](docs/guides/limits.md#find-and-stop-a-client), and correct or block
    // it.
    /// A user or client has used up its [share of memory](docs/guides/limits.md#fair-shares). It is
    /// at its share of groups, transactional ids, topics or producer state, or has been refused or
    /// stalled at its share of a memory budget for about 15 seconds.
    CLIENT_AT_MEMORY_LIMIT(DEGRADED),
    /// A coordinator has [no memory](docs/guides/limits.md#memory) for a client's new transactional
    /// ids. The finding names the user or address.
    TRANSACTIONAL_IDS_AT_LIMIT(DEGRADED),

    // Remedy: Wait until the [transaction](docs/guides/transactions.md#operating) ends. If its
    // application is stuck, run `weir transaction abort`.
    /// A transaction has been open for 15 minutes. Readers of committed records wait for it.
    TRANSACTION_LONG_OPEN(DEGRADED),
    /// Readers of committed records wait at `offset` for a transaction that has been open for
    /// `duration_ms`. Up to `records` records are held back. This is not a problem unless it lasts.
    TRANSACTION_OPEN(EXPLAIN),
    /// Readers of committed records must wait for the open transaction at `offset`. The record
    /// itself is replicated.
    RECORD_NOT_STABLE(EXPLAIN),
    /// An open transaction has had offsets for some of a group's partitions for `duration_ms`. No
    /// other consumer can start reading them until it ends.
    GROUP_OFFSETS_PENDING(EXPLAIN),
    /// The group has read some partitions up to an open transaction. Up to `records` records are
    /// held back, and do not count as lag.
    GROUP_WAITS_FOR_TRANSACTION(EXPLAIN),

    // Remedy: Restore access to the [external
    // registry](docs/guides/schemas.md#an-external-registry), or provide [memory for
    // schemas](docs/guides/limits.md#memory).
    /// A node cannot load schemas from an external registry, or has too little heap for them. The
    /// finding begins after 10 seconds of failures, and ends 30 seconds after the last.
    SCHEMAS_UNAVAILABLE(DEGRADED),

    // Section: Consumer groups and share groups

    // Remedy: Correct the slow members, or [add more](docs/guides/runbook.md#weirgrouplagging).
    /// A [group](docs/guides/runbook.md#weirgrouplagging) is far behind, or is falling further
    /// behind.
    GROUP_LAGGING(DEGRADED),
    /// Assigned partitions have a lag of `records`. `duration_ms` is the longest time that one of
    /// them has had no commit.
    GROUP_LAG(EXPLAIN),
    /// The share group has yet to finish `records` records.
    SHARE_BACKLOG(EXPLAIN),

    // Remedy: Start a consumer, or delete the group if it is no longer needed.
    /// A [group](docs/guides/runbook.md#weirgrouplagging) has no members, and new records are
    /// waiting for it.
    GROUP_WITHOUT_MEMBERS(DEGRADED),
    /// The consumer group has no members. Its offsets expire in `duration_ms`.
    GROUP_EMPTY(EXPLAIN),
    /// Some members are disconnected. They keep their partitions for at most `duration_ms`.
    GROUP_MEMBERS_DISCONNECTED(EXPLAIN),
    /// Unassigned partitions have a lag of `records`.
    GROUP_LAG_WITHOUT_CONSUMER(EXPLAIN),
    /// The share group has no members. Its state does not expire.
    SHARE_NO_MEMBERS(EXPLAIN),

    // Remedy: Correct the name, or create what it refers to.
    /// The group does not exist.
    GROUP_UNKNOWN(EXPLAIN),
    /// Members subscribe to topics that do not exist.
    GROUP_TOPICS_MISSING(EXPLAIN),

    // Remedy: Process the backlog before it expires, or extend the topic's retention.
    /// [Retention is near](docs/guides/runbook.md#weirsharerecordsexpiring) a record that a group
    /// has not finished. It is a finding for a share group, and a notice for a consumer group
    /// without members.
    GROUP_RECORDS_EXPIRING(DEGRADED, NOTICE, EXPLAIN),

    // Remedy: Produce the removed records again, and raise the retention. For a consumer group,
    // [reset its offsets or acknowledge the loss](docs/guides/groups.md#missed-records).
    /// Up to `records` records left the log before a group had finished them. It is a finding for a
    /// consumer group whose members consume that topic, and a notice for an idle group.
    GROUP_RECORDS_REMOVED(DEGRADED, NOTICE, EXPLAIN),
    /// Retention or truncation has removed unfinished records of a share group. It is reported for
    /// an hour.
    SHARE_RECORDS_REMOVED(DEGRADED),

    // Remedy: [Make the dead-letter topic
    // writable](docs/guides/queues.md#when-dead-letters-cannot-be-written).
    /// A share group cannot write dead letters, and keeps the records.
    DEAD_LETTERS_FAILING(DEGRADED),
    /// `records` records are kept because their dead letters cannot be written.
    SHARE_DEAD_LETTERS_FAILING(EXPLAIN),

    // Remedy: Run `weir explain group`, and follow its advice.
    /// A share group with members has finished nothing in a partition for a minute. The partition
    /// is unreadable or at a limit. While reads fail, only finishing the oldest record counts. A
    /// discarded record never does.
    SHARE_GROUP_STALLED(DEGRADED),

    // Remedy: [Fix the handler](docs/guides/runbook.md#weirsharerecordsfailing), or give up a
    // record that can never succeed.
    /// A share group keeps retrying `records` failing records. They are usually reported from their
    /// fifth failure. The first is at `offset`.
    SHARE_RECORDS_FAILING(DEGRADED, EXPLAIN),

    // Remedy: [Set a dead-letter topic](docs/guides/runbook.md#weirsharerecordsdiscarded) to keep
    // such records.
    /// A share group has given up `records` records since its last reset. They were rejected,
    /// reached the delivery limit or were given up by an operator. It is a finding for an hour
    /// after a record was discarded without a dead letter.
    SHARE_RECORDS_GIVEN_UP(DEGRADED, EXPLAIN),

    // Section: States that need no action

    // Remedy: Wait. The state ends by itself.
    /// Reassignments are queued or running.
    REASSIGNMENTS_RUNNING(NOTICE),
    /// A node is being decommissioned. Its replicas are being reassigned.
    NODE_DECOMMISSIONING(NOTICE),
    /// The partition's reassignment is queued or running. `nodes` receive new replicas.
    REASSIGNING(EXPLAIN),
    /// The leader is new. It rejects requests for the latest offset until the high watermark
    /// reaches `offset`.
    HIGH_WATERMARK_NOT_READY(EXPLAIN),
    /// The replica lags by `records` records. It has all records below `offset`.
    REPLICA_CATCHING_UP(EXPLAIN),
    /// The replica is about to join the ISR. It has all committed records, and the controller has
    /// not yet added it.
    REPLICA_JOINING(EXPLAIN),
    /// The replica's node has not reported its log end offset since a crash. The partition is
    /// offline.
    REPLICA_RECOVERING(EXPLAIN),
    /// The record is appended but not yet replicated to `nodes`. It is neither acknowledged for
    /// `acks=all` nor visible to consumers.
    RECORD_NOT_COMMITTED(EXPLAIN),
    /// A rebalance is waiting, for at most `duration_ms`, for members to acknowledge the revocation
    /// of partitions.
    GROUP_PARTITIONS_REVOKING(EXPLAIN),
    /// The share group has not read as far as the record.
    SHARE_RECORD_NOT_REACHED(EXPLAIN),
    /// The record waits for a member to request it.
    SHARE_RECORD_AVAILABLE(EXPLAIN),
    /// The record waits for the one at `offset`, which has the same key.
    SHARE_RECORD_BLOCKED(EXPLAIN),
    /// A member holds the record's lock, which expires in `duration_ms`.
    SHARE_RECORD_ACQUIRED(EXPLAIN),
    /// The record's retry delay ends in `duration_ms`.
    SHARE_RECORD_DELAYED(EXPLAIN),
    /// The record waits to be copied to the dead-letter topic.
    SHARE_RECORD_ARCHIVING(EXPLAIN),

    // Remedy: Continue reading at a later offset.
    /// Retention deleted the record. `offset` is the log start offset.
    RECORD_REMOVED(EXPLAIN),
    /// Compaction removed the record. The log continues at or above `offset`.
    RECORD_COMPACTED(EXPLAIN),
    /// A `DeleteRecords` request deleted all records below `offset`.
    RECORD_DELETED(EXPLAIN),
    /// The offset is in a gap, for example after a salvage. The topic is not compacted. The log
    /// continues at or above `offset`.
    RECORD_MISSING(EXPLAIN),
    /// The offset belongs to a control batch. Consumers never receive it as a record.
    RECORD_IS_CONTROL(EXPLAIN),
    /// The record belongs to an aborted transaction, whose marker is at `offset`. Only readers of
    /// uncommitted records get it.
    RECORD_ABORTED(EXPLAIN),

    // Remedy: None.
    /// The partition has a leader, and all replicas are in sync. Replication is not delayed.
    /// Replicas that a reassignment has added may still be catching up.
    HEALTHY(EXPLAIN),
    /// The record is committed and visible to consumers.
    RECORD_READABLE(EXPLAIN),
    /// The offset has not been written yet. `offset` is the log end offset.
    RECORD_NOT_WRITTEN(EXPLAIN),
    /// Every partition is assigned, and the group has no lag.
    GROUP_HEALTHY(EXPLAIN),
    /// Some members have no partitions. Other members own them all. They take over when one of
    /// those leaves.
    GROUP_MEMBERS_STANDBY(EXPLAIN),
    /// The share group will not deliver the record again.
    SHARE_RECORD_FINISHED(EXPLAIN),

    // Section: Codes of newer versions

    // Remedy: Follow the message.
    /// A newer node reports a health problem that this version does not know.
    OTHER(DEGRADED, BROKEN, MAY_NAME_TOPICS),
    /// A newer node reports a diagnosis that this version does not know.
    UNSPECIFIED(EXPLAIN);

    /// Says where a code appears, and how a health finding with that code is treated.
    public enum Trait {
        /// It is the code of a health finding with [Severity#BROKEN].
        BROKEN,
        /// It is the code of a health finding with [Severity#DEGRADED].
        DEGRADED,
        /// It is the code of a notice in the health report.
        NOTICE,
        /// `weir explain` reports it for a partition, a record or a group. `explain.proto` gives it
        /// a number.
        EXPLAIN,
        /// The finding holds up a rolling restart, as every broken one does.
        BLOCKS_RESTART,
        /// The finding may make some requests fail or wait, although it is not broken.
        MAY_FAIL_REQUESTS,
        /// The message of a [NodeProblem] may name topics, so only a caller who may describe all of
        /// them sees it. The messages of other codes, and all remedies, must not name a client's
        /// topic.
        MAY_NAME_TOPICS
    }

    @SuppressWarnings("ImmutableEnumChecker") // Set.of returns an immutable set.
    private final Set<Trait> traits;

    HealthCode(Trait... traits) {
        this.traits = Set.of(traits);
    }

    public boolean has(Trait trait) {
        return traits.contains(trait);
    }

    public boolean isHealthFinding() {
        return has(BROKEN) || has(DEGRADED);
    }

    /// Returns the severity of a health finding with this code, or the milder one if it has both.
    public Severity severity() {
        return has(DEGRADED) ? Severity.DEGRADED : Severity.BROKEN;
    }

    /// Returns the code of a health finding with this name, or [#OTHER] if there is none.
    public static HealthCode parse(String name) {
        return Arrays.stream(values())
                .filter(code -> code.name().equals(name) && code.isHealthFinding())
                .findFirst()
                .orElse(OTHER);
    }
}
