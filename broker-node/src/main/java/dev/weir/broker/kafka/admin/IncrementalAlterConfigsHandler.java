// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.admin.KafkaConfigAlterer.Change;
import dev.weir.broker.kafka.admin.KafkaConfigAlterer.Operation;

import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse;

import java.util.List;
import java.util.concurrent.CompletionStage;

/// Handles `IncrementalAlterConfigs` (KIP-339): changes individual configuration keys. The changes
/// to each resource are applied atomically.
record IncrementalAlterConfigsHandler(KafkaConfigAlterer alterer)
        implements KafkaApiHandler<IncrementalAlterConfigsRequestData> {

    @Override
    public void handle(IncrementalAlterConfigsRequestData request, KafkaCall call) {
        new AdminBatch<AlterConfigsResource, AlterConfigsResourceResponse>(
                        resource -> alter(resource, request, call),
                        (resource, error) ->
                                response(resource)
                                        .setErrorCode(
                                                error.forResource(resource.resourceType()).code())
                                        .setErrorMessage(error.message()))
                .executeAndRespond(
                        call,
                        request.resources(),
                        results -> new IncrementalAlterConfigsResponseData().setResponses(results));
    }

    private CompletionStage<AlterConfigsResourceResponse> alter(
            AlterConfigsResource resource,
            IncrementalAlterConfigsRequestData request,
            KafkaCall call) {
        if (request.resources().findAll(resource.resourceType(), resource.resourceName()).size()
                > 1) {
            throw new ApiException(
                    ApiError.badField("resources", "must not contain a resource more than once"));
        }
        var target = new KafkaConfigResource(resource.resourceType(), resource.resourceName());
        return alterer.alter(target, changes(resource), request.validateOnly(), call.caller())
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
