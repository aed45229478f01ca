// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.admin.KafkaConfigAlterer.Change;
import dev.weir.broker.kafka.admin.KafkaConfigAlterer.Operation;

import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.AlterConfigsResponseData.AlterConfigsResourceResponse;

import java.util.List;

/// Handles Kafka's non-incremental AlterConfigs request, which replaces a resource's configuration.
/// Keys that the request omits revert to their defaults.
record AlterConfigsHandler(KafkaConfigAlterer alterer)
        implements KafkaApiHandler<AlterConfigsRequestData> {

    @Override
    public void handle(AlterConfigsRequestData request, KafkaCall call) {
        new AdminBatch<AlterConfigsResource, AlterConfigsResourceResponse>(
                        resource ->
                                alterer.replace(
                                                new KafkaConfigResource(
                                                        resource.resourceType(),
                                                        resource.resourceName()),
                                                changes(resource),
                                                request.validateOnly(),
                                                call.caller())
                                        .thenApply(_ -> response(resource)),
                        (resource, error) ->
                                response(resource)
                                        .setErrorCode(
                                                error.forResource(resource.resourceType()).code())
                                        .setErrorMessage(error.message()))
                .executeAndRespond(
                        call,
                        request.resources(),
                        results -> new AlterConfigsResponseData().setResponses(results));
    }

    private static List<Change> changes(AlterConfigsResource resource) {
        return resource.configs().stream()
                .map(config -> new Change(config.name(), Operation.SET, config.value()))
                .toList();
    }

    private static AlterConfigsResourceResponse response(AlterConfigsResource resource) {
        return new AlterConfigsResourceResponse()
                .setErrorMessage(null)
                .setResourceType(resource.resourceType())
                .setResourceName(resource.resourceName());
    }
}
