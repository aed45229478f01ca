// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.schema.model.SchemaWorkMemory;
import dev.weir.broker.service.schema.state.RegistryReader;
import dev.weir.broker.service.schema.state.SchemaFingerprints;
import dev.weir.broker.service.schema.state.SchemaRecord.Version;
import dev.weir.broker.service.schema.state.VersionSearch;
import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.WorkBudget;
import dev.weir.schema.parser.SchemaParser;

import java.util.Collections;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/// Recognizes a registered schema in a request that defines its referenced types inline. A
/// generated Avro class, for example, sends one text with all its types, although the subject's
/// version has references to other subjects.
///
/// The stored fingerprints cover the references, so they cannot show such a match. This class
/// therefore parses a version when a request first needs it, and keeps the fingerprint of its text
/// without references. The caller needs no permission for the referenced subjects, because it has
/// sent their content.
///
/// Thread-safe.
final class InlinedSchemaMatcher {

    /// The fingerprint of a version that no request without references can have.
    private static final String NONE = "";

    private final SchemaRegistry.Dependencies node;
    private final SchemaWorkMemory workMemory;

    /// The keys are [RegistryReader#fingerprint], so an entry of about 150 bytes ends together with
    /// the state that has its schema.
    private final Map<String, String> fingerprints =
            Collections.synchronizedMap(new WeakHashMap<>());

    InlinedSchemaMatcher(SchemaRegistry.Dependencies node, SchemaWorkMemory workMemory) {
        this.node = node;
        this.workMemory = workMemory;
    }

    /// Must be called on the registry's thread pool. Each version to parse is a separate task of
    /// `executor`, so that other users get the pool in between.
    CompletableFuture<Optional<Version>> find(
            RequestContext caller, RegistryReader reader, VersionSearch search, Executor executor) {
        var wanted = search.textFingerprint();
        var versions =
                search.withOmittedReferences(
                        each ->
                                fingerprints
                                        .getOrDefault(reader.fingerprint(each), wanted)
                                        .equals(wanted));
        return findAmong(caller, reader, versions.iterator(), wanted, executor);
    }

    private CompletableFuture<Optional<Version>> findAmong(
            RequestContext caller,
            RegistryReader reader,
            Iterator<Version> versions,
            String wanted,
            Executor executor) {
        if (!versions.hasNext()) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        var version = versions.next();
        return CompletableFuture.completedFuture(version)
                .thenComposeAsync(
                        _ -> {
                            node.requireTimeLeft(caller);
                            return fingerprint(caller, reader, version).equals(wanted)
                                    ? CompletableFuture.completedFuture(Optional.of(version))
                                    : findAmong(caller, reader, versions, wanted, executor);
                        },
                        executor);
    }

    private String fingerprint(RequestContext caller, RegistryReader reader, Version version) {
        var key = reader.fingerprint(version);
        var fingerprint = fingerprints.get(key);
        if (fingerprint == null) {
            fingerprint = parse(caller, reader, version);
            fingerprints.put(key, fingerprint);
        }
        return fingerprint;
    }

    private String parse(RequestContext caller, RegistryReader reader, Version version) {
        try (var permit = workMemory.open(caller)) {
            var parsed =
                    SchemaParser.parse(
                            reader.source(version),
                            permit.attach(new WorkBudget(WorkBudget.SCHEMA_STEPS)));
            permit.keep(parsed.memoryBytes());
            var text =
                    SchemaParser.withoutReferences(
                            parsed, permit.attach(new WorkBudget(WorkBudget.SCHEMA_STEPS)));
            return SchemaFingerprints.ofText(parsed.type(), text, parsed.countedMapEntries());
        } catch (InvalidSchemaException | WorkBudget.ExceededException _) {
            return NONE;
        }
    }
}
