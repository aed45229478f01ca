// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.deadletter;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.Authorizer.Resource;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.admin.DeadLetterPrincipal;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareTask;
import dev.weir.broker.service.share.deadletter.DeadLetterFormat.Omission;
import dev.weir.broker.service.share.deadletter.DeadLetterFormat.Origin;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.config.GroupConfigKeys;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.record.Record;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/// One attempt to copy records that a share group has given up to its dead-letter topic.
///
/// The group keeps a record until an attempt reports it as copied, which happens only after all
/// in-sync replicas have the dead letter. An attempt makes one read, to bound its memory, and
/// leaves the records beyond that read to the next one.
///
/// A failure names neither the dead-letter topic nor the principal, because it is shown to everyone
/// who may describe the group and the source topic. Not thread-safe.
final class DeadLetterCopy {

    private static final int MAX_READ_RECORDS = 2_000;

    private final RecordTransfer.Services services;
    private final ShareTask.CopyDeadLetters task;
    private final ClusterImage image;

    DeadLetterCopy(RecordTransfer.Services services, ShareTask.CopyDeadLetters task) {
        this.services = services;
        this.task = task;
        this.image = services.metadata().image();
    }

    /// Makes the attempt, and blocks until it has ended.
    ShareEvent.DeadLettersCopied run() {
        var source = image.topics().topic(task.partition().topicId()).orElse(null);
        if (source == null) {
            return failed("the source topic was deleted");
        }
        var caller = DeadLetterPrincipal.parse(setting(GroupConfigKeys.DEAD_LETTER_PRINCIPAL));
        if (caller.isEmpty()) {
            return failed(
                    "the group has no dead-letter principal; set its dead-letter topic again");
        }
        var targetName = setting(GroupConfigKeys.DEAD_LETTER_TOPIC);
        var denial = findDenial(caller.get(), source.name(), targetName);
        if (denial.isPresent()) {
            return failed("the user who configured the dead-letter topic " + denial.get());
        }
        var target = image.topics().topic(targetName).orElse(null);
        if (target == null) {
            return failed("the dead-letter topic does not exist");
        }
        var partition =
                new TopicIdPartition(
                        target.topicId(),
                        task.partition().partition() % target.partitions().size());
        return findProblem(target, partition.partition())
                .map(problem -> failed("the dead-letter topic " + problem))
                .orElseGet(() -> copy(caller.get(), source.name(), partition));
    }

    /// Checks without the audit log, which would otherwise get an entry for every retry.
    private Optional<String> findDenial(RequestContext caller, String source, String target) {
        if (caller.principal() instanceof Principal.User(var name)
                && image.security().blockedUsers().contains(name)) {
            return Optional.of("is blocked");
        }
        if (!services.access().allows(caller, Operation.READ, new Resource.Topic(source))) {
            return Optional.of("lacks READ on the source topic");
        }
        return services.access().allows(caller, Operation.WRITE, new Resource.Topic(target))
                ? Optional.empty()
                : Optional.of("lacks WRITE on it");
    }

    private Optional<String> findProblem(TopicImage target, int partition) {
        if (TopicNameValidator.isInternal(target.name())) {
            return Optional.of("must not be an internal topic");
        }
        if (target.topicId().equals(task.partition().topicId())) {
            return Optional.of("must not be the source topic");
        }
        var key = ConfigKeys.DEAD_LETTER_ENABLE.name();
        var enabled = image.configs().explicitValue(new ConfigScope.Topic(target.topicId()), key);
        if (!enabled.equals(Optional.of("true"))) {
            return Optional.of("needs the setting " + key + "=true");
        }
        if (services.isCompacted(image, target.topicId())) {
            return Optional.of("must not be compacted; set cleanup.policy=delete");
        }
        // An append would hold its memory while it waits for a leader.
        return target.partitions().get(partition).leader().isEmpty()
                ? Optional.of("has no leader for partition " + partition)
                : Optional.empty();
    }

    private ShareEvent.DeadLettersCopied copy(
            RequestContext caller, String source, TopicIdPartition target) {
        var step = "reading the source topic";
        try (var transfer = new RecordTransfer(services, caller)) {
            var letters = buildLetters(transfer, source);
            step = "writing to partition " + target.partition() + " of the dead-letter topic";
            transfer.append(Map.of(target, letters), OptionalLong.empty());
            var offsets =
                    task.letters().stream()
                            .limit(letters.size())
                            .map(ShareTask.DeadLetter::offset)
                            .toList();
            return new ShareEvent.DeadLettersCopied(task, offsets, "");
        } catch (ApiException e) {
            return failed(step + " failed with " + e.error().reason());
        }
    }

    /// Returns the dead letters for the first records of the task; at least one.
    private List<Record> buildLetters(RecordTransfer transfer, String source) {
        if (!Boolean.parseBoolean(setting(GroupConfigKeys.DEAD_LETTER_COPY_RECORD))) {
            return task.letters().stream()
                    .map(letter -> withoutRecord(source, letter, Omission.COPY_DISABLED))
                    .toList();
        }
        long first = task.letters().getFirst().offset();
        long count = task.letters().getLast().offset() - first + 1;
        var range = transfer.read(task.partition(), first, Math.clamp(count, 1, MAX_READ_RECORDS));
        // In another leader epoch, the same offsets may belong to other records.
        if (range.leaderEpoch().orElse(task.leaderEpoch()) != task.leaderEpoch()) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.NO_LEADER, "the partition's leader has changed; retry"));
        }
        var letters = new ArrayList<Record>();
        for (var letter : task.letters()) {
            if (letter.offset() >= range.nextOffset()) {
                break;
            }
            var record = range.at(letter.offset());
            var omission = record.isPresent() ? Omission.TOO_LARGE : Omission.REMOVED;
            var origin = origin(source, letter);
            letters.add(
                    record.map(found -> DeadLetterFormat.withRecord(origin, letter, found))
                            .filter(RecordTransfer::isStorable)
                            .orElseGet(() -> withoutRecord(source, letter, omission)));
        }
        return letters;
    }

    private Record withoutRecord(String source, ShareTask.DeadLetter letter, Omission cause) {
        return DeadLetterFormat.withoutRecord(
                origin(source, letter), letter, task.partition().topicId(), cause);
    }

    private Origin origin(String source, ShareTask.DeadLetter letter) {
        return new Origin(task.group(), source, task.partition().partition(), letter.offset());
    }

    private String setting(ConfigKey key) {
        return services.groupSetting(image, task.group(), key);
    }

    private ShareEvent.DeadLettersCopied failed(String cause) {
        return new ShareEvent.DeadLettersCopied(task, List.of(), cause);
    }
}
