// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.Handler;
import dev.weir.broker.kafka.admin.ConfigChanges.Change;
import dev.weir.broker.kafka.admin.ConfigChanges.Operation;

import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse;

import java.util.List;
import java.util.concurrent.CompletionStage;

/// Changes some keys of a configuration, all of them or none.
final class IncrementalAlterConfigsHandler implements Handler<IncrementalAlterConfigsRequestData> {

    private final ConfigChanges changes;

    IncrementalAlterConfigsHandler(ConfigChanges changes) {
        this.changes = changes;
    }

    @Override
    public void handle(IncrementalAlterConfigsRequestData request, Call call) {
        new Parts<AlterConfigsResource, AlterConfigsResourceResponse>(
                        resource -> alter(resource, request, call),
                        (resource, why) ->
                                response(resource)
                                        .setErrorCode(why.code())
                                        .setErrorMessage(why.message()))
                .answer(
                        call,
                        request.resources(),
                        results -> new IncrementalAlterConfigsResponseData().setResponses(results));
    }

    private CompletionStage<AlterConfigsResourceResponse> alter(
            AlterConfigsResource resource, IncrementalAlterConfigsRequestData request, Call call) {
        if (request.resources().findAll(resource.resourceType(), resource.resourceName()).size()
                > 1) {
            throw new ApiException(
                    ApiError.badField("resources", "must not contain a resource more than once"));
        }
        var target = new ConfigTarget(resource.resourceType(), resource.resourceName());
        return changes.alter(target, changes(resource), request.validateOnly(), call.caller())
                .thenApply(_ -> response(resource));
    }

    private static List<Change> changes(AlterConfigsResource resource) {
        return resource.configs().stream()
                .map(
                        config ->
                                new Change(
                                        config.name(),
                                        Operation.of(config.configOperation()),
                                        config.value()))
                .toList();
    }

    private static AlterConfigsResourceResponse response(AlterConfigsResource resource) {
        return new AlterConfigsResourceResponse()
                .setErrorMessage(null)
                .setResourceType(resource.resourceType())
                .setResourceName(resource.resourceName());
    }
}
