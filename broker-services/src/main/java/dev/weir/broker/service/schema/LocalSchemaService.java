// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.schema.SchemaStore.View;
import dev.weir.broker.service.schema.model.DataContracts;
import dev.weir.broker.service.schema.model.RegisteredSchema;
import dev.weir.broker.service.schema.model.SchemaDefinition;
import dev.weir.broker.service.schema.model.SchemaDetails;
import dev.weir.broker.service.schema.model.SchemaError;
import dev.weir.broker.service.schema.model.SchemaKey;
import dev.weir.broker.service.schema.model.SchemaRegistration;
import dev.weir.broker.service.schema.model.SchemaService;
import dev.weir.broker.service.schema.model.SchemaSettings;
import dev.weir.broker.service.schema.model.SchemaVersion;
import dev.weir.broker.service.schema.model.SchemaWorkMemory;
import dev.weir.broker.service.schema.model.SubjectSummary;
import dev.weir.broker.service.schema.model.VersionQuery;
import dev.weir.broker.service.schema.state.CompatibilityScope;
import dev.weir.broker.service.schema.state.IdBlock;
import dev.weir.broker.service.schema.state.NextIdIncrease;
import dev.weir.broker.service.schema.state.RegistryChange;
import dev.weir.broker.service.schema.state.RegistryReader;
import dev.weir.broker.service.schema.state.SchemaCandidate;
import dev.weir.broker.service.schema.state.SchemaCandidate.Form;
import dev.weir.broker.service.schema.state.SchemaErrors;
import dev.weir.broker.service.schema.state.SchemaRecord;
import dev.weir.broker.service.schema.state.SchemaReferences;
import dev.weir.broker.service.schema.state.SchemaSizes;
import dev.weir.broker.service.schema.state.SettingsAlteration;
import dev.weir.broker.service.schema.state.VersionDeletion;
import dev.weir.broker.service.schema.state.VersionRegistration;
import dev.weir.broker.service.schema.state.VersionSearch;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.replica.core.produce.ProduceOutcome.Conflict;
import dev.weir.schema.ParsedSchema;
import dev.weir.schema.SchemaLimits;
import dev.weir.schema.SchemaSource;

import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Executes requests against the registry's state on this node. [RoutingSchemaService] has already
/// validated them, authorized the subjects that they name, and given them a deadline. Only the
/// state shows whether a subject is an alias, so this class resolves and authorizes its target.
///
/// Work whose cost a client controls, such as parsing, runs on the registry's thread pool against
/// an immutable state. A request that changes nothing never waits for a write.
///
/// Thread-safe; never blocks.
final class LocalSchemaService implements SchemaService {

    /// The error metadata key for a request that failed only because the coordinator could not
    /// confirm that its state is current.
    private static final String UNCONFIRMED = "unconfirmed";

    /// The memory of a waiting call, apart from its schema or settings.
    private static final int CALL_BYTES = 2 << 10;

    /// Each analysis keeps a state in memory, which may contain schemas that were since deleted.
    private static final int MAX_ANALYSES_PER_OWNER = 4;

    /// A request's schema after parsing.
    private record Analysis(SchemaCandidate candidate, SchemaSource source) {}

    /// Continues a request after its analysis has ended.
    private interface NextStep<T> {
        CompletableFuture<T> run();
    }

    private final SchemaRegistry.Dependencies node;
    private final SchemaStore store;
    private final SubjectAccess access;
    private final SchemaWorkMemory workMemory;
    private final Function<RequestContext, Executor> executors;
    private final InlinedSchemaMatcher inlined;
    private final SchemaTaskLimiter analyses = new SchemaTaskLimiter(MAX_ANALYSES_PER_OWNER);

    LocalSchemaService(
            SchemaRegistry.Dependencies node,
            SchemaStore store,
            SubjectAccess access,
            Function<RequestContext, Executor> executors,
            SchemaWorkMemory workMemory) {
        this.node = node;
        this.store = store;
        this.access = access;
        this.executors = executors;
        this.workMemory = workMemory;
        this.inlined = new InlinedSchemaMatcher(node, workMemory);
    }

    @Override
    public CompletableFuture<SchemaVersion> register(
            RequestContext caller, SchemaRegistration request) {
        return withMemory(
                caller,
                SchemaSizes.heapBytes(request.definition()),
                () -> registerWithRetries(caller, request));
    }

    /// Starts again whenever the subject or a reference has changed since the comparison.
    private CompletableFuture<SchemaVersion> registerWithRetries(
            RequestContext caller, SchemaRegistration request) {
        return onPool(caller, view -> findIn(view, () -> prepare(caller, view, request)))
                .thenCompose(NextStep::run)
                .thenCompose(
                        version ->
                                version.map(CompletableFuture::completedFuture)
                                        .orElseGet(() -> registerWithRetries(caller, request)));
    }

    private CompletableFuture<NextStep<Optional<SchemaVersion>>> prepare(
            RequestContext caller, View view, SchemaRegistration request) {
        var origin = request.origin();
        // A migration or restore also copies the versions that an alias hides.
        var subject =
                origin.isPresent() && origin.get().ignoresMode()
                        ? request.subject()
                        : access.resolve(caller, Operation.WRITE, view.state(), request.subject());
        if (origin.isPresent()) {
            return CompletableFuture.completedFuture(
                    prepareImport(caller, view, subject, request.definition(), origin.get()));
        }
        var reader = reader(caller, view);
        var analysis =
                analyze(
                        caller,
                        reader,
                        subject,
                        reader.withText(subject, request.definition()),
                        form(view, subject, request.normalize()),
                        false,
                        candidate -> reader.contains(subject, candidate, false));
        return find(
                        caller,
                        reader,
                        VersionSearch.ofRegistration(reader, subject, analysis.candidate))
                .thenCompose(
                        existing ->
                                existing.isPresent()
                                        ? CompletableFuture.completedFuture(finished(existing))
                                        : prepareNew(caller, view, subject, analysis));
    }

    private NextStep<Optional<SchemaVersion>> prepareImport(
            RequestContext caller,
            View view,
            String subject,
            SchemaDefinition definition,
            SchemaRegistration.Origin origin) {
        var reader = reader(caller, view);
        // A migration or restore keeps even a schema that this node cannot parse, because its
        // clients can parse it, and their records need its id.
        var analysis =
                analyze(
                        caller,
                        reader,
                        subject,
                        definition,
                        Form.AS_GIVEN,
                        true,
                        _ -> origin.ignoresMode());
        var change =
                new VersionRegistration(
                        subject,
                        reader.withStoredContract(origin.id(), analysis.candidate),
                        Optional.of(origin),
                        CompatibilityScope.NONE,
                        reader.nextVersion(subject),
                        caller.owner().withoutClientId());
        var existing = responseWithoutWrite(view, change);
        if (existing.isPresent()) {
            return finished(existing.get());
        }
        requireCurrent(view);
        change.requireIdNotLost(view.state(), node.metadata().image());
        return writing(caller, change);
    }

    private CompletableFuture<NextStep<Optional<SchemaVersion>>> prepareNew(
            RequestContext caller, View view, String subject, Analysis given) {
        var reader = currentReader(caller, view);
        int version = reader.nextVersion(subject);
        var completed =
                DataContracts.withVersion(
                        reader.withContract(subject, given.candidate.definition()), version);
        var analysis =
                new Analysis(
                        given.candidate.withContractOf(completed),
                        source(caller, reader, completed));
        var scope = CompatibilityScope.of(view.state(), subject);
        var change =
                new VersionRegistration(
                        subject,
                        analysis.candidate,
                        Optional.empty(),
                        scope,
                        version,
                        caller.owner().withoutClientId());
        var existing = responseWithoutWrite(view, change);
        if (existing.isPresent()) {
            return CompletableFuture.completedFuture(finished(existing.get()));
        }
        // Printing can take a schema beyond a limit, and every node must be able to parse it.
        try (var permit = workMemory.open(caller)) {
            SchemaAnalyzer.requireValidAsNew(
                    analysis.source, ParseCapacity.ofCluster(node.metadata().image()), permit);
        }
        return compare(caller, reader, analysis, scope)
                .thenApply(
                        conflicts -> {
                            var refusals = Conflict.preventingRegistration(conflicts);
                            if (!refusals.isEmpty()) {
                                throw SchemaAnalyzer.incompatible(scope.level(), refusals);
                            }
                            return writing(caller, change);
                        });
    }

    private static <T> NextStep<T> finished(T result) {
        return () -> CompletableFuture.completedFuture(result);
    }

    private NextStep<Optional<SchemaVersion>> writing(
            RequestContext caller, VersionRegistration change) {
        // The canonical text can be much longer than the request's.
        long storedBytes = SchemaSizes.heapBytes(change.candidate().definition());
        return () -> withMemory(caller, storedBytes, () -> store.write(caller, change));
    }

    /// Finds the version that a request means. Runs and completes on the thread pool.
    private CompletableFuture<Optional<SchemaVersion>> find(
            RequestContext caller, RegistryReader reader, VersionSearch search) {
        var found = search.findWithSameReferences();
        var result =
                found.isPresent()
                        ? CompletableFuture.completedFuture(found)
                        : inlined.find(caller, reader, search, executors.apply(caller));
        return result.thenApply(version -> version.map(reader::describe));
    }

    private String resolve(RequestContext caller, RegistryReader reader, String name) {
        return access.resolve(caller, Operation.DESCRIBE, reader.state(), name);
    }

    private static Form form(View view, String subject, boolean normalize) {
        return normalize || view.state().settings(subject).effective().normalize().orElse(false)
                ? Form.NORMALIZED
                : Form.CANONICAL;
    }

    /// Resolves, authorizes and parses the schema of a request. The result declares an inferred
    /// draft in its text, unless the schema is imported or the subject has it without that draft.
    ///
    /// @param allowsDeleted whether references may name soft-deleted versions
    /// @param allowsUnparsable whether to continue with a schema that the parser refuses
    private Analysis analyze(
            RequestContext caller,
            RegistryReader reader,
            String subject,
            SchemaDefinition given,
            Form form,
            boolean allowsDeleted,
            Predicate<SchemaCandidate> allowsUnparsable) {
        var definition = reader.resolveReferences(given, allowsDeleted);
        var source = source(caller, reader, definition);
        SchemaCandidate candidate;
        Optional<String> textWithDraft = Optional.empty();
        try (var permit = workMemory.open(caller)) {
            var parsed = SchemaAnalyzer.parse(source, ParseCapacity.FULL, permit);
            candidate = candidate(reader, definition, parsed, form);
            textWithDraft = parsed.textWithInferredDraft();
        } catch (ApiException e) {
            if (e.error().reason() == ErrorReason.SCHEMA_REGISTRY_UNAVAILABLE) {
                throw e;
            }
            try (var permit = workMemory.open(caller)) {
                candidate =
                        candidate(
                                reader,
                                definition,
                                SchemaAnalyzer.unparsable(source, permit),
                                Form.AS_GIVEN);
            }
            if (!allowsUnparsable.test(candidate)) {
                throw e;
            }
        }
        // An older coordinator would not find the stored text, and would assign a second id.
        if (textWithDraft.isPresent()
                && form != Form.AS_GIVEN
                && node.metadata().image().featureLevel() >= FeatureLevels.LEVEL_14
                && !reader.contains(subject, candidate, true)) {
            var withDraft =
                    new SchemaDefinition(
                            given.type(),
                            textWithDraft.get(),
                            given.references(),
                            given.metadataJson(),
                            given.ruleSetJson());
            return analyze(
                    caller, reader, subject, withDraft, form, allowsDeleted, allowsUnparsable);
        }
        return new Analysis(candidate, source(caller, reader, candidate.definition()));
    }

    private static SchemaCandidate candidate(
            RegistryReader reader, SchemaDefinition definition, ParsedSchema parsed, Form form) {
        return SchemaCandidate.of(
                reader.state(),
                definition,
                parsed.canonicalText(),
                parsed.normalizedText(),
                parsed.countedMapEntries(),
                form);
    }

    private SchemaSource source(
            RequestContext caller, RegistryReader reader, SchemaDefinition definition) {
        var dependencies = reader.dependencies(definition);
        access.requireDependencies(caller, dependencies);
        SchemaReferences.requireSize(definition, dependencies);
        return SchemaReferences.source(definition, dependencies);
    }

    /// Returns the conflicts with the versions that prevent a registration, or else with the newest
    /// that has any. Each version is a separate task, so that other users get the pool in between.
    private CompletableFuture<List<Conflict>> compare(
            RequestContext caller,
            RegistryReader reader,
            Analysis analysis,
            CompatibilityScope scope) {
        var source = analysis.source;
        var group = DataContracts.property(analysis.candidate.definition(), scope.group());
        var versions =
                scope.select(
                        reader.state(),
                        each -> DataContracts.property(each, scope.group()).equals(group));
        var result = new CompletableFuture<List<Conflict>>();
        compareRemaining(
                caller,
                versions.iterator(),
                version -> {
                    try (var permit = workMemory.open(caller)) {
                        return SchemaAnalyzer.compare(
                                source,
                                reader.source(version),
                                version.key().version(),
                                scope,
                                permit);
                    }
                },
                List.of(),
                result);
        return result;
    }

    private void compareRemaining(
            RequestContext caller,
            Iterator<SchemaRecord.Version> versions,
            Function<SchemaRecord.Version, List<Conflict>> comparison,
            List<Conflict> found,
            CompletableFuture<List<Conflict>> result) {
        if (!versions.hasNext()
                || Conflict.preventingRegistration(found).size()
                        >= SchemaLimits.MAX_INCOMPATIBILITIES) {
            result.complete(found);
            return;
        }
        Runnable step =
                () -> {
                    node.requireTimeLeft(caller);
                    var conflicts = comparison.apply(versions.next());
                    compareRemaining(caller, versions, comparison, merge(found, conflicts), result);
                };
        var _ =
                CompletableFuture.runAsync(step, executors.apply(caller))
                        .whenComplete(
                                (_, failure) -> {
                                    if (failure != null) {
                                        result.completeExceptionally(failure);
                                    }
                                });
    }

    /// Adds the conflicts with an older version, except for those that a newer one has too.
    private static List<Conflict> merge(List<Conflict> newer, List<Conflict> older) {
        if (Conflict.preventingRegistration(older).isEmpty()) {
            return newer.isEmpty() ? older : newer;
        }
        if (Conflict.preventingRegistration(newer).isEmpty()) {
            return older;
        }
        var known = newer.stream().map(Conflict::incompatibility).toList();
        return Stream.concat(
                        newer.stream(),
                        older.stream().filter(each -> !known.contains(each.incompatibility())))
                .toList();
    }

    @Override
    public CompletableFuture<SchemaVersion> lookup(
            RequestContext caller,
            String name,
            SchemaDefinition definition,
            boolean normalize,
            boolean includesDeleted) {
        Function<View, CompletableFuture<SchemaVersion>> query =
                view -> {
                    var reader = reader(caller, view);
                    var subject = resolve(caller, reader, name);
                    reader.requireSubject(subject, includesDeleted);
                    var analysis =
                            analyze(
                                    caller,
                                    reader,
                                    subject,
                                    definition,
                                    form(view, subject, normalize),
                                    true,
                                    each -> reader.contains(subject, each, includesDeleted));
                    var search =
                            VersionSearch.ofLookup(
                                    reader, subject, analysis.candidate, includesDeleted);
                    return find(caller, reader, search)
                            .thenApply(found -> found.orElseThrow(() -> notFound(view, subject)));
                };
        return withMemory(
                caller,
                SchemaSizes.heapBytes(definition),
                () -> onPool(caller, view -> findIn(view, () -> query.apply(view))));
    }

    /// Returns the error of a lookup without a match, or throws if the state may be outdated.
    private static ApiException notFound(View view, String subject) {
        requireCurrent(view);
        return SchemaError.SCHEMA_NOT_FOUND.toException(
                "Schema not found in subject " + MessageSanitizer.quote(subject));
    }

    @Override
    public CompletableFuture<List<Conflict>> checkCompatibility(
            RequestContext caller, String name, SchemaDefinition definition, int version) {
        Function<View, CompletableFuture<List<Conflict>>> check =
                view -> {
                    var reader = currentReader(caller, view);
                    var subject = resolve(caller, reader, name);
                    var scope = reader.compatibilityScope(subject, version);
                    var analysis =
                            analyze(
                                    caller,
                                    reader,
                                    subject,
                                    reader.withContract(subject, definition),
                                    Form.CANONICAL,
                                    false,
                                    _ -> false);
                    if (!analysis.source.references().isEmpty()) {
                        try (var permit = workMemory.open(caller)) {
                            SchemaAnalyzer.requireValidAsNew(
                                    analysis.source, ParseCapacity.FULL, permit);
                        }
                    }
                    return compare(caller, reader, analysis, scope);
                };
        return withMemory(caller, SchemaSizes.heapBytes(definition), () -> onPool(caller, check));
    }

    @Override
    public CompletableFuture<RegisteredSchema> schema(RequestContext caller, SchemaKey key) {
        return read(caller, view -> findIn(view, () -> reader(caller, view).details(key).schema()));
    }

    @Override
    public CompletableFuture<SchemaDetails> details(RequestContext caller, SchemaKey key) {
        return read(caller, view -> currentReader(caller, view).details(key));
    }

    @Override
    public CompletableFuture<SchemaVersion> version(
            RequestContext caller, String subject, int version, boolean includesDeleted) {
        return read(
                caller,
                view -> {
                    var reader = reader(caller, view);
                    return findIn(
                            view,
                            () ->
                                    reader.version(
                                            resolve(caller, reader, subject),
                                            version,
                                            includesDeleted));
                });
    }

    @Override
    public CompletableFuture<Page<SubjectSummary>> subjects(
            RequestContext caller,
            String prefix,
            boolean includesInactive,
            String afterSubject,
            boolean allowsStale) {
        return scan(
                caller,
                allowsStale,
                view -> reader(caller, view).subjects(prefix, includesInactive, afterSubject));
    }

    @Override
    public CompletableFuture<Page<SchemaVersion>> versions(
            RequestContext caller, VersionQuery query) {
        return scan(
                caller,
                query.allowsStale(),
                view -> {
                    var reader = reader(caller, view);
                    var resolved =
                            query.isExact()
                                    ? query.withSubject(resolve(caller, reader, query.subject()))
                                    : query;
                    var page = findIn(view, () -> reader.versions(resolved));
                    return new Page<>(page.items(), page.hasMore(), !view.isCurrent());
                });
    }

    @Override
    public CompletableFuture<List<Integer>> referrers(
            RequestContext caller, String subject, int version) {
        return scan(
                caller,
                /* allowsStale= */ false,
                view -> {
                    var reader = reader(caller, view);
                    return reader.referrers(resolve(caller, reader, subject), version);
                });
    }

    @Override
    public CompletableFuture<List<Integer>> delete(
            RequestContext caller, String subject, int version, boolean isPermanent) {
        return write(
                caller,
                0,
                reader -> {
                    var target = access.resolve(caller, Operation.DELETE, reader.state(), subject);
                    reader.requireUnambiguous(subject);
                    return new VersionDeletion(target, version, isPermanent, reader.isVisible());
                });
    }

    @Override
    public CompletableFuture<SchemaSettings.Resolved> settings(
            RequestContext caller, String subject, boolean allowsStale) {
        return read(caller, view -> requireReadable(view, allowsStale).state().settings(subject));
    }

    @Override
    public CompletableFuture<SchemaSettings.Resolved> alterSettings(
            RequestContext caller, String subject, SchemaSettings.Change change) {
        return write(
                caller,
                SchemaSizes.heapBytes(change.values()),
                _ ->
                        new SettingsAlteration(
                                subject,
                                change,
                                caller.owner().withoutClientId(),
                                () ->
                                        node.access()
                                                .requireCluster(caller, Operation.ALTER_CONFIGS)));
    }

    @Override
    public CompletableFuture<Statistics> statistics(RequestContext caller, boolean allowsStale) {
        return scan(
                caller,
                allowsStale,
                view -> {
                    var image = node.metadata().image();
                    return reader(caller, view)
                            .statistics(
                                    image, node.maxBytes(image), node.leaders().clock().wallMs());
                });
    }

    @Override
    public CompletableFuture<Void> raiseNextId(RequestContext caller, int nextId) {
        return write(caller, 0, _ -> new NextIdIncrease(nextId)).thenAccept(_ -> {});
    }

    /// Runs a short query on the coordinator's thread, whose time is divided among users.
    private <T> CompletableFuture<T> read(RequestContext caller, Function<View, T> query) {
        return withMemory(caller, 0, () -> store.read(caller).thenApply(query));
    }

    /// Runs a query that may visit the whole registry.
    private <T> CompletableFuture<T> scan(
            RequestContext caller, boolean allowsStale, Function<View, T> query) {
        return withMemory(
                caller,
                0,
                () ->
                        onPool(
                                caller,
                                view ->
                                        CompletableFuture.completedFuture(
                                                query.apply(requireReadable(view, allowsStale)))));
    }

    private <T> CompletableFuture<T> onPool(
            RequestContext caller, Function<View, CompletableFuture<T>> work) {
        Function<View, CompletableFuture<T>> task =
                view -> {
                    node.requireTimeLeft(caller);
                    return work.apply(view);
                };
        return analyses.submit(
                caller.owner(),
                node.remainingMs(caller),
                () -> store.read(caller).thenComposeAsync(task, executors.apply(caller)));
    }

    private <T> CompletableFuture<T> write(
            RequestContext caller,
            long requestBytes,
            Function<RegistryReader, RegistryChange<T>> toChange) {
        Function<View, CompletableFuture<T>> apply =
                view -> {
                    var change = toChange.apply(currentReader(caller, view));
                    return responseWithoutWrite(view, change)
                            .map(CompletableFuture::completedFuture)
                            .orElseGet(() -> store.write(caller, change));
                };
        return withMemory(caller, requestBytes, () -> store.read(caller).thenCompose(apply));
    }

    /// Throws if the state rejects a change, and returns the response if it changes nothing.
    private static <T> Optional<T> responseWithoutWrite(View view, RegistryChange<T> change) {
        return change.decide(view.state(), IdBlock.NONE)
                                instanceof RegistryChange.Accepted<T> accepted
                        && accepted.records().isEmpty()
                ? Optional.of(accepted.response())
                : Optional.empty();
    }

    /// Charges a request to its owner until the work has ended, even if the result is cancelled.
    private <T> CompletableFuture<T> withMemory(
            RequestContext caller, long requestBytes, Supplier<CompletableFuture<T>> work) {
        var memory = node.memory().forOwner(caller.owner());
        long bytes = CALL_BYTES + requestBytes;
        if (!memory.tryAcquireWithinShare(bytes)) {
            return CompletableFuture.failedFuture(
                    SchemaErrors.unavailable(
                            "it has no memory for further requests of "
                                    + caller.owner()
                                    + "; retry"));
        }
        return SchemaFutures.start(work).whenComplete((_, _) -> memory.release(bytes)).copy();
    }

    private RegistryReader reader(RequestContext caller, View view) {
        return new RegistryReader(view.state(), subject -> access.mayDescribe(caller, subject));
    }

    private RegistryReader currentReader(RequestContext caller, View view) {
        requireCurrent(view);
        return reader(caller, view);
    }

    /// Runs a search. A match is returned even from an outdated state, but "not found" is reported
    /// only from a current one.
    private static <T> T findIn(View view, Supplier<T> search) {
        try {
            return search.get();
        } catch (ApiException e) {
            requireCurrent(view);
            throw e;
        }
    }

    /// Returns the view if a list may use it. A stale read needs no confirmation by other nodes,
    /// but still fails if the coordinator's log may have lost records.
    private static View requireReadable(View view, boolean allowsStale) {
        if (!allowsStale || !view.isComplete()) {
            requireCurrent(view);
        }
        return view;
    }

    private static void requireCurrent(View view) {
        if (!view.isCurrent()) {
            throw new ApiException(
                    SchemaErrors.unavailable(
                                    "it cannot confirm with the metadata quorum or other"
                                            + " replicas that it has all schemas; retry")
                            .error()
                            .with(UNCONFIRMED, true));
        }
    }

    /// Returns whether a request failed because the coordinator could not confirm its state. That
    /// coordinator still returns the schemas that it has.
    static boolean isUnconfirmed(Throwable failure) {
        return Failures.unwrap(failure) instanceof ApiException e
                && e.error().metadata().containsKey(UNCONFIRMED);
    }
}
