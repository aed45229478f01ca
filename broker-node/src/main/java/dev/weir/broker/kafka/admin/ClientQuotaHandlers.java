// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaHandlerRegistry;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.broker.service.admin.access.QuotaService;
import dev.weir.common.security.QuotaChange;
import dev.weir.common.security.QuotaEntity;
import dev.weir.common.security.QuotaKey;

import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData.ComponentData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/// Handles `DescribeClientQuotas` and `AlterClientQuotas` (KIP-546).
record ClientQuotaHandlers(QuotaService quotas) {

    private static final String USER = "user";
    private static final String CLIENT_ID = "client-id";
    private static final String IP = "ip";
    private static final Set<String> TYPES = Set.of(USER, CLIENT_ID, IP);

    private static final byte MATCH_EXACT = 0;
    private static final byte MATCH_DEFAULT = 1;
    private static final byte MATCH_ANY = 2;

    void register(KafkaHandlerRegistry handlers) {
        handlers.register(
                        KafkaApi.DESCRIBE_CLIENT_QUOTAS,
                        DescribeClientQuotasRequestData::new,
                        this::describe)
                .register(
                        KafkaApi.ALTER_CLIENT_QUOTAS,
                        AlterClientQuotasRequestData::new,
                        this::alter);
    }

    private void describe(DescribeClientQuotasRequestData request, KafkaCall call) {
        AdminBatch.executeOnCluster(
                call,
                () -> CompletableFuture.completedFuture(list(request, call)),
                ClientQuotaHandlers::failure);
    }

    private DescribeClientQuotasResponseData list(
            DescribeClientQuotasRequestData request, KafkaCall call) {
        var all = quotas.list(Optional.empty(), call.caller());
        var filters = new HashMap<String, Predicate<QuotaEntity.Part>>();
        for (var component : request.components()) {
            var type = component.entityType();
            if (!TYPES.contains(type)) {
                // The code is Kafka's.
                var code = type.isEmpty() ? Errors.INVALID_REQUEST : Errors.UNSUPPORTED_VERSION;
                return failure(new KafkaAdminError(code, unsupportedType(type)));
            }
            if (filters.put(type, filter(component)) != null) {
                throw KafkaAdminError.invalid("the filter has the entity type " + type + " twice");
            }
        }
        if (filters.containsKey(IP) && filters.size() > 1) {
            throw KafkaAdminError.invalid("a filter cannot combine ip with user or client-id");
        }
        Predicate<QuotaEntity.Part> unfiltered =
                part -> !request.strict() || part instanceof QuotaEntity.Absent;
        var entries =
                all.filter(
                                each ->
                                        filters.getOrDefault(IP, unfiltered)
                                                        .test(each.entity().ip())
                                                && filters.getOrDefault(USER, unfiltered)
                                                        .test(each.entity().user())
                                                && filters.getOrDefault(CLIENT_ID, unfiltered)
                                                        .test(each.entity().clientId()))
                        .map(ClientQuotaHandlers::entry)
                        .toList();
        return new DescribeClientQuotasResponseData().setErrorMessage(null).setEntries(entries);
    }

    private static Predicate<QuotaEntity.Part> filter(ComponentData component) {
        if ((component.matchType() == MATCH_EXACT) != (component.match() != null)) {
            throw KafkaAdminError.invalid(
                    "a filter needs a name if, and only if, it matches exactly");
        }
        return switch (component.matchType()) {
            case MATCH_EXACT, MATCH_DEFAULT ->
                    part(component.entityType(), component.match())::equals;
            case MATCH_ANY -> part -> !(part instanceof QuotaEntity.Absent);
            default -> throw KafkaAdminError.invalid("unknown match type " + component.matchType());
        };
    }

    private static DescribeClientQuotasResponseData.EntryData entry(
            QuotaService.EntityLimits quota) {
        var entry = new DescribeClientQuotasResponseData.EntryData();
        addPart(entry, USER, quota.entity().user());
        addPart(entry, CLIENT_ID, quota.entity().clientId());
        addPart(entry, IP, quota.entity().ip());
        quota.limits()
                .forEach(
                        (key, value) ->
                                entry.values()
                                        .add(
                                                new DescribeClientQuotasResponseData.ValueData()
                                                        .setKey(key.configName())
                                                        .setValue(value)));
        return entry;
    }

    private static void addPart(
            DescribeClientQuotasResponseData.EntryData entry, String type, QuotaEntity.Part part) {
        if (!(part instanceof QuotaEntity.Absent)) {
            entry.entity()
                    .add(
                            new DescribeClientQuotasResponseData.EntityData()
                                    .setEntityType(type)
                                    .setEntityName(
                                            part instanceof QuotaEntity.Named(var name)
                                                    ? name
                                                    : null));
        }
    }

    private static DescribeClientQuotasResponseData failure(KafkaAdminError error) {
        return new DescribeClientQuotasResponseData()
                .setErrorCode(error.code())
                .setErrorMessage(error.message())
                .setEntries(null);
    }

    private void alter(AlterClientQuotasRequestData request, KafkaCall call) {
        var response = new AlterClientQuotasResponseData();
        request.entries().forEach(entry -> response.entries().add(result(entry)));
        AdminBatch.executeOnCluster(
                call,
                () -> submit(request, response, call),
                error -> {
                    response.entries().forEach(result -> setError(result, error));
                    return response;
                });
    }

    private CompletionStage<AlterClientQuotasResponseData> submit(
            AlterClientQuotasRequestData request,
            AlterClientQuotasResponseData response,
            KafkaCall call) {
        var changes = new ArrayList<QuotaChange>();
        var submitted = new ArrayList<AlterClientQuotasResponseData.EntryData>();
        var entities = new HashSet<QuotaEntity>();
        for (int i = 0; i < request.entries().size(); i++) {
            var entry = request.entries().get(i);
            var result = response.entries().get(i);
            try {
                var change = new QuotaChange(entity(entry), values(entry));
                if (!entities.add(change.entity())) {
                    throw KafkaAdminError.invalid("the request has this entity more than once");
                }
                changes.add(change);
                submitted.add(result);
            } catch (ApiException e) {
                setError(result, KafkaAdminError.of(e));
            }
        }
        return quotas.alter(changes, request.validateOnly(), call.caller())
                .thenApply(
                        outcomes -> {
                            for (int i = 0; i < submitted.size(); i++) {
                                var result = submitted.get(i);
                                outcomes.errors()
                                        .get(i)
                                        .ifPresent(
                                                error ->
                                                        setError(
                                                                result, KafkaAdminError.of(error)));
                            }
                            return response;
                        });
    }

    private static QuotaEntity entity(AlterClientQuotasRequestData.EntryData entry) {
        var parts = new HashMap<String, QuotaEntity.Part>();
        for (var each : entry.entity()) {
            var type = each.entityType();
            if (!TYPES.contains(type)) {
                throw KafkaAdminError.invalid(unsupportedType(type));
            }
            if (parts.put(type, part(type, each.entityName())) != null) {
                throw KafkaAdminError.invalid("the entity has the type " + type + " twice");
            }
        }
        return new QuotaEntity(
                parts.getOrDefault(USER, QuotaEntity.ABSENT),
                parts.getOrDefault(CLIENT_ID, QuotaEntity.ABSENT),
                parts.getOrDefault(IP, QuotaEntity.ABSENT));
    }

    private static SortedMap<QuotaKey, Optional<Double>> values(
            AlterClientQuotasRequestData.EntryData entry) {
        var values = new TreeMap<QuotaKey, Optional<Double>>();
        for (var op : entry.ops()) {
            var key = QuotaKey.ofConfigName(op.key());
            if (key.isPresent()) {
                if (values.containsKey(key.get())) {
                    throw KafkaAdminError.invalid(op.key() + " is changed more than once");
                }
                values.put(key.get(), op.remove() ? Optional.empty() : Optional.of(op.value()));
            } else if (!op.remove()) {
                throw KafkaAdminError.invalid(
                        "unknown quota "
                                + MessageSanitizer.quote(op.key())
                                + "; the keys are "
                                + Arrays.stream(QuotaKey.values())
                                        .map(QuotaKey::configName)
                                        .toList());
            }
        }
        return values;
    }

    private static AlterClientQuotasResponseData.EntryData result(
            AlterClientQuotasRequestData.EntryData entry) {
        var result = new AlterClientQuotasResponseData.EntryData().setErrorMessage(null);
        for (var part : entry.entity()) {
            result.entity()
                    .add(
                            new AlterClientQuotasResponseData.EntityData()
                                    .setEntityType(part.entityType())
                                    .setEntityName(part.entityName()));
        }
        return result;
    }

    private static void setError(
            AlterClientQuotasResponseData.EntryData result, KafkaAdminError error) {
        result.setErrorCode(error.code()).setErrorMessage(error.message());
    }

    private static QuotaEntity.Part part(String type, @Nullable String name) {
        var part = name == null ? QuotaEntity.DEFAULT : new QuotaEntity.Named(name);
        return type.equals(IP) ? QuotaService.canonicalIp(part) : part;
    }

    private static String unsupportedType(String type) {
        return "Weir has no quotas for the entity type "
                + MessageSanitizer.quote(type)
                + "; use user, client-id or ip";
    }
}
