// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.schema.model.RegisteredSchema;
import dev.weir.broker.service.schema.model.SchemaDefinition;
import dev.weir.broker.service.schema.model.SchemaKey;
import dev.weir.broker.service.schema.model.SchemaRegistration;
import dev.weir.broker.service.schema.model.SchemaService;
import dev.weir.broker.service.schema.model.SchemaVersion;
import dev.weir.schema.SchemaType;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// Calls the schema registry of one node as one user, without a protocol adapter.
record TestSchemaCaller(SchemaService service, RequestContext context) {

    static TestSchemaCaller of(BrokerNode node, String user) {
        return new TestSchemaCaller(
                node.schemas().service(),
                RequestContext.ofConnection(
                        new Principal.User(user), "grpc", null, RequestContext.Source.CLIENT));
    }

    /// Returns an Avro record with one optional field. Different names give compatible schemas.
    static SchemaDefinition withField(String name) {
        return avro(
                "{'type':'record','name':'R','fields':[{'name':'"
                        + name
                        + "','type':'int','default':0}]}");
    }

    static SchemaDefinition avro(String text, SchemaDefinition.Reference... references) {
        return new SchemaDefinition(
                SchemaType.AVRO, text.replace('\'', '"'), List.of(references), "", "");
    }

    CompletableFuture<SchemaVersion> tryRegister(String subject, SchemaDefinition definition) {
        return service.register(
                context, new SchemaRegistration(subject, definition, false, Optional.empty()));
    }

    int register(String subject, SchemaDefinition definition) {
        return retry(() -> tryRegister(subject, definition)).schema().id();
    }

    CompletableFuture<RegisteredSchema> tryRead(int id) {
        return service.schema(context, new SchemaKey.Id(id));
    }

    String read(int id) {
        return retry(() -> tryRead(id)).definition().text();
    }

    /// Repeats a call while the registry is unavailable, as clients do.
    static <T> T retry(Supplier<CompletableFuture<T>> call) {
        return await("the schema registry responds")
                .until(call::get, result -> !isUnavailable(result))
                .join();
    }

    /// Returns the error with which the registry rejects a call once it is available.
    static <T> ApiError rejection(Supplier<CompletableFuture<T>> call) {
        var failure = catchThrowable(() -> retry(call));
        assertThat(failure).hasCauseInstanceOf(ApiException.class);
        return ((ApiException) failure.getCause()).error();
    }

    /// Waits for a result, and returns whether it is the registry's retriable error.
    static boolean isUnavailable(CompletableFuture<?> result) {
        var failure = catchThrowable(result::join);
        return failure != null
                && failure.getCause() instanceof ApiException e
                && e.error().reason() == ErrorReason.SCHEMA_REGISTRY_UNAVAILABLE;
    }
}
