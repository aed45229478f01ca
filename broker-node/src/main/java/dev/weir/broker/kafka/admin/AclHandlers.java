// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaHandlerRegistry;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.broker.service.admin.access.AclService;
import dev.weir.common.security.Acl;

import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.CreateAclsResponseData.AclCreationResult;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.DescribeAclsResponseData.DescribeAclsResource;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// Handles `DescribeAcls`, `CreateAcls` and `DeleteAcls` (KIP-140). Each ACL or filter in a create
/// or delete request succeeds or fails independently.
///
/// Responses omit the ACLs whose operation Kafka does not have, because Kafka's clients reject a
/// whole response if it contains an unknown operation code. A delete filter with the operation
/// `ANY` still deletes those ACLs.
record AclHandlers(AclService acls) {

    void register(KafkaHandlerRegistry handlers) {
        handlers.register(
                        KafkaApi.DESCRIBE_ACLS, DescribeAclsRequestData::new, this::handleDescribe)
                .register(KafkaApi.CREATE_ACLS, CreateAclsRequestData::new, this::handleCreate)
                .register(KafkaApi.DELETE_ACLS, DeleteAclsRequestData::new, this::handleDelete);
    }

    private void handleDescribe(DescribeAclsRequestData request, KafkaCall call) {
        AdminBatch.executeOnCluster(
                call,
                () -> CompletableFuture.completedStage(describe(request, call)),
                error ->
                        new DescribeAclsResponseData()
                                .setErrorCode(error.code())
                                .setErrorMessage(error.message()));
    }

    private DescribeAclsResponseData describe(DescribeAclsRequestData request, KafkaCall call) {
        var byPattern = new LinkedHashMap<String, DescribeAclsResource>();
        acls.list(KafkaAcls.filter(request), Optional.empty(), call.caller())
                .filter(acl -> !acl.operation().isExtension())
                .takeWhile(acl -> call.tryReserve(KafkaAcls.deleted(acl)))
                .forEach(
                        acl ->
                                byPattern
                                        .computeIfAbsent(pattern(acl), _ -> KafkaAcls.resource(acl))
                                        .acls()
                                        .add(KafkaAcls.description(acl)));
        return new DescribeAclsResponseData().setResources(List.copyOf(byPattern.values()));
    }

    private static String pattern(Acl acl) {
        return acl.resourceType() + ":" + acl.patternType() + ":" + acl.resourceName();
    }

    private void handleCreate(CreateAclsRequestData request, KafkaCall call) {
        AdminBatch.executeOnCluster(
                call,
                () -> create(request, call),
                error ->
                        new CreateAclsResponseData()
                                .setResults(
                                        Collections.nCopies(
                                                request.creations().size(), notCreated(error))));
    }

    private CompletionStage<CreateAclsResponseData> create(
            CreateAclsRequestData request, KafkaCall call) {
        var items = RequestItems.convert(request.creations(), KafkaAcls::acl);
        return acls.create(items.valid(), call.caller())
                .thenApply(
                        outcomes ->
                                items.results(
                                        outcomes,
                                        _ -> new AclCreationResult(),
                                        AclHandlers::notCreated))
                .thenApply(new CreateAclsResponseData()::setResults);
    }

    private static AclCreationResult notCreated(KafkaAdminError error) {
        return new AclCreationResult().setErrorCode(error.code()).setErrorMessage(error.message());
    }

    private void handleDelete(DeleteAclsRequestData request, KafkaCall call) {
        AdminBatch.executeOnCluster(
                call,
                () -> delete(request, call),
                error ->
                        new DeleteAclsResponseData()
                                .setFilterResults(
                                        Collections.nCopies(
                                                request.filters().size(), notDeleted(error))));
    }

    private CompletionStage<DeleteAclsResponseData> delete(
            DeleteAclsRequestData request, KafkaCall call) {
        var items = RequestItems.convert(request.filters(), KafkaAcls::filter);
        return acls.delete(items.valid(), call.caller())
                // The stage may complete on the thread that applies metadata.
                .thenApplyAsync(
                        done ->
                                items.results(
                                        done.outcomes(),
                                        index -> deleted(done.deleted().get(index), call),
                                        AclHandlers::notDeleted),
                        call::runBlocking)
                .thenApply(new DeleteAclsResponseData()::setFilterResults);
    }

    private static DeleteAclsFilterResult deleted(List<Acl> deleted, KafkaCall call) {
        return new DeleteAclsFilterResult()
                .setErrorMessage(null)
                .setMatchingAcls(
                        deleted.stream()
                                .filter(acl -> !acl.operation().isExtension())
                                .map(KafkaAcls::deleted)
                                .takeWhile(call::tryReserve)
                                .toList());
    }

    private static DeleteAclsFilterResult notDeleted(KafkaAdminError error) {
        return new DeleteAclsFilterResult()
                .setErrorCode(error.code())
                .setErrorMessage(error.message());
    }
}
