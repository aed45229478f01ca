// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.access;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ControllerErrors;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.metadata.CommandCombiner;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.admin.command.CommandSubmitter;
import dev.weir.broker.service.admin.command.CommittedCommandResult;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand.SecurityCommand;
import dev.weir.metadata.image.ClusterImage;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;

/// Sends the user, ACL or quota changes of one admin request to the controller. A controller
/// command holds a limited number of changes, so a large request is split into several commands.
/// The commands take effect in order, and several can be written in one batch of the metadata log.
/// Thread-safe.
public final class SecurityCommandSubmitter {
    /// The maximum number of items in one request.
    static final int MAX_REQUEST_ITEMS = 10_000;

    private final CommandSubmitter submitter;

    /// One kind of item.
    ///
    /// @param validator returns the reason why an item is invalid
    /// @param order the order in which valid items are submitted; equal items keep their order
    /// @param perCommand the maximum number of items in one command
    record ItemType<T>(
            Function<T, Optional<String>> validator, Comparator<T> order, int perCommand) {
        /// Returns the error of each item, which is empty for a valid one.
        List<Optional<ApiError>> validate(List<T> items) {
            return items.stream()
                    .map(validator)
                    .map(
                            violation ->
                                    violation.map(
                                            message ->
                                                    ApiError.of(
                                                            ErrorReason.INVALID_REQUEST, message)))
                    .toList();
        }

        /// @throws ApiException `INVALID_REQUEST` if there are no items, or one is invalid
        void requireValid(List<T> items, String field) {
            if (items.isEmpty()) {
                throw new ApiException(ApiError.badField(field, "must not be empty"));
            }
            for (int i = 0; i < items.size(); i++) {
                var violation = validator.apply(items.get(i));
                if (violation.isPresent()) {
                    throw new ApiException(
                            ApiError.of(ErrorReason.INVALID_REQUEST, violation.get())
                                    .withViolation(field + "[" + i + "]", violation.get()));
                }
            }
        }

        /// Returns the indexes of the items without an error, grouped by command.
        List<List<Integer>> split(List<T> items, List<Optional<ApiError>> errors) {
            return IntStream.range(0, items.size())
                    .filter(i -> errors.get(i).isEmpty())
                    .boxed()
                    .sorted(Comparator.comparing(items::get, order))
                    .gather(Gatherers.windowFixed(perCommand))
                    .toList();
        }
    }

    public SecurityCommandSubmitter(CommandSubmitter submitter) {
        this.submitter = submitter;
    }

    /// Returns this node's latest metadata.
    ClusterImage image() {
        return submitter.metadata().image();
    }

    /// Checks the size of a request.
    ///
    /// @throws ApiException `INVALID_REQUEST` for too many items
    void requireSubmittable(int items) {
        if (items > MAX_REQUEST_ITEMS) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.INVALID_REQUEST,
                            "the request has %d items, and the limit is %d; split it"
                                    .formatted(items, MAX_REQUEST_ITEMS)));
        }
    }

    /// Submits the valid items. If a command fails as a whole, so does the stage, and the earlier
    /// commands stay in effect.
    <T> CompletionStage<ItemOutcomes> submitAll(
            List<T> items,
            ItemType<T> type,
            Function<List<T>, SecurityCommand> toCommand,
            RequestContext caller) {
        requireSubmittable(items.size());
        var errors = new ArrayList<>(type.validate(items));
        CompletionStage<Long> offset = CompletableFuture.completedStage(image().offset());
        var groups = type.split(items, errors);
        var commands =
                groups.stream()
                        .map(indexes -> toCommand.apply(indexes.stream().map(items::get).toList()))
                        .toList();
        var sent = submitTogether(commands, caller).iterator();
        for (var indexes : groups) {
            var result = sent.next();
            offset =
                    offset.thenCompose(_ -> result)
                            .thenApply(
                                    committed -> {
                                        var rejections = committed.result().rejections();
                                        for (int i = 0; i < indexes.size(); i++) {
                                            errors.set(
                                                    indexes.get(i),
                                                    rejections.get(i).map(ControllerErrors::of));
                                        }
                                        return committed.metadataOffset();
                                    });
        }
        return offset.thenApply(last -> new ItemOutcomes(List.copyOf(errors), last));
    }

    private List<CompletionStage<CommittedCommandResult<CommandResult.ItemResults>>> submitTogether(
            List<SecurityCommand> commands, RequestContext caller) {
        return CommandCombiner.together(
                () ->
                        commands.stream()
                                .map(each -> submit(each, CommandResult.ItemResults.class, caller))
                                .toList());
    }

    /// Submits one command; see [CommandSubmitter#submit].
    <R extends CommandResult> CompletionStage<CommittedCommandResult<R>> submit(
            SecurityCommand command, Class<R> resultType, RequestContext caller) {
        return submitter.submit(command, resultType, caller);
    }
}
