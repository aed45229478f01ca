// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaHandlerRegistry;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.broker.service.admin.access.UserService;
import dev.weir.common.security.ScramAlgorithm;
import dev.weir.common.security.ScramVerifier;
import dev.weir.common.security.UserChange;

import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialDeletion;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData.AlterUserScramCredentialsResult;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.CredentialInfo;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.DescribeUserScramCredentialsResult;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/// Handles `DescribeUserScramCredentials` and `AlterUserScramCredentials` (KIP-554). The changes to
/// one user succeed or fail together.
///
/// One request can change both mechanisms of a user, which Kafka refuses with `DUPLICATE_RESOURCE`.
record ScramCredentialHandlers(UserService users) {
    private static final KafkaAdminError DUPLICATE =
            new KafkaAdminError(
                    Errors.DUPLICATE_RESOURCE,
                    "the request names the same user or credential twice");

    void register(KafkaHandlerRegistry handlers) {
        handlers.register(
                        KafkaApi.DESCRIBE_USER_SCRAM_CREDENTIALS,
                        DescribeUserScramCredentialsRequestData::new,
                        this::handleDescribe)
                .register(
                        KafkaApi.ALTER_USER_SCRAM_CREDENTIALS,
                        AlterUserScramCredentialsRequestData::new,
                        this::handleAlter);
    }

    private void handleDescribe(DescribeUserScramCredentialsRequestData request, KafkaCall call) {
        var occurrences = new LinkedHashMap<String, Integer>();
        if (request.users() != null) {
            request.users().forEach(user -> occurrences.merge(user.name(), 1, Integer::sum));
        }
        AdminBatch.executeOnCluster(
                call,
                () -> CompletableFuture.completedStage(describe(occurrences, call)),
                error ->
                        new DescribeUserScramCredentialsResponseData()
                                .setErrorCode(error.code())
                                .setErrorMessage(error.message())
                                .setResults(
                                        occurrences.keySet().stream()
                                                .map(name -> notDescribed(name, error))
                                                .toList()));
    }

    /// @param occurrences how often the request names each user; empty for all users
    private DescribeUserScramCredentialsResponseData describe(
            Map<String, Integer> occurrences, KafkaCall call) {
        var found =
                occurrences.isEmpty()
                        ? users.list("", call.caller())
                        : users.describe(List.copyOf(occurrences.keySet()), call.caller()).stream();
        return new DescribeUserScramCredentialsResponseData()
                .setResults(
                        found.map(
                                        user ->
                                                occurrences.getOrDefault(user.name(), 1) > 1
                                                        ? notDescribed(user.name(), DUPLICATE)
                                                        : described(user))
                                .takeWhile(call::tryReserve)
                                .toList());
    }

    private static DescribeUserScramCredentialsResult described(UserService.UserInfo user) {
        if (user.iterations().isEmpty()) {
            return notDescribed(
                    user.name(),
                    new KafkaAdminError(Errors.RESOURCE_NOT_FOUND, "the user has no credentials"));
        }
        var result = new DescribeUserScramCredentialsResult().setUser(user.name());
        user.iterations()
                .forEach(
                        (algorithm, iterations) ->
                                result.credentialInfos()
                                        .add(
                                                new CredentialInfo()
                                                        .setMechanism(code(algorithm))
                                                        .setIterations(iterations)));
        return result;
    }

    private static DescribeUserScramCredentialsResult notDescribed(
            String user, KafkaAdminError error) {
        return new DescribeUserScramCredentialsResult()
                .setUser(user)
                .setErrorCode(error.code())
                .setErrorMessage(error.message());
    }

    private void handleAlter(AlterUserScramCredentialsRequestData request, KafkaCall call) {
        AdminBatch.executeOnCluster(
                call,
                () -> alter(request, call),
                error ->
                        new AlterUserScramCredentialsResponseData()
                                .setResults(
                                        Stream.concat(
                                                        request.deletions().stream()
                                                                .map(ScramCredentialDeletion::name),
                                                        request.upsertions().stream()
                                                                .map(
                                                                        ScramCredentialUpsertion
                                                                                ::name))
                                                .distinct()
                                                .map(user -> altered(user, error))
                                                .toList()));
    }

    private CompletionStage<AlterUserScramCredentialsResponseData> alter(
            AlterUserScramCredentialsRequestData request, KafkaCall call) {
        var byUser = new LinkedHashMap<String, Alteration>();
        request.deletions()
                .forEach(each -> byUser.computeIfAbsent(each.name(), Alteration::new).add(each));
        request.upsertions()
                .forEach(each -> byUser.computeIfAbsent(each.name(), Alteration::new).add(each));
        var response = new AlterUserScramCredentialsResponseData();
        var changes = new ArrayList<UserChange>();
        for (var each : byUser.values()) {
            if (each.error == null) {
                changes.add(
                        new UserChange(each.user, UserChange.Kind.ALTER, each.set, each.remove));
            } else {
                response.results().add(altered(each.user, each.error));
            }
        }
        return users.alter(changes, call.caller())
                .thenApply(
                        outcomes -> {
                            for (int i = 0; i < changes.size(); i++) {
                                var error =
                                        outcomes.errors()
                                                .get(i)
                                                .map(ScramCredentialHandlers::convert);
                                response.results()
                                        .add(altered(changes.get(i).user(), error.orElse(null)));
                            }
                            return response;
                        });
    }

    private static KafkaAdminError convert(ApiError error) {
        return error.reason() == ErrorReason.INVALID_REQUEST
                ? new KafkaAdminError(Errors.UNACCEPTABLE_CREDENTIAL, error.message())
                : KafkaAdminError.of(error);
    }

    private static AlterUserScramCredentialsResult altered(
            String user, @Nullable KafkaAdminError error) {
        var result = new AlterUserScramCredentialsResult().setUser(user).setErrorMessage(null);
        return error == null
                ? result
                : result.setErrorCode(error.code()).setErrorMessage(error.message());
    }

    private static byte code(ScramAlgorithm algorithm) {
        return switch (algorithm) {
            case SHA_256 -> 1;
            case SHA_512 -> 2;
        };
    }

    /// Collects the entries of a request for one user.
    private static final class Alteration {
        private final String user;
        private final TreeMap<ScramAlgorithm, ScramVerifier> set = new TreeMap<>();
        private final TreeSet<ScramAlgorithm> remove = new TreeSet<>();
        private @Nullable KafkaAdminError error;

        Alteration(String user) {
            this.user = user;
        }

        void add(ScramCredentialDeletion deletion) {
            algorithm(deletion.mechanism()).ifPresent(remove::add);
        }

        void add(ScramCredentialUpsertion upsertion) {
            var algorithm = algorithm(upsertion.mechanism()).orElse(null);
            if (algorithm == null) {
                return;
            }
            var verifier =
                    UserService.verifierOf(
                            algorithm,
                            upsertion.salt(),
                            upsertion.iterations(),
                            upsertion.saltedPassword());
            if (verifier.isPresent()) {
                set.put(algorithm, verifier.get());
            } else {
                error =
                        new KafkaAdminError(
                                Errors.UNACCEPTABLE_CREDENTIAL,
                                "the salted password must have " + algorithm.keyBytes() + " bytes");
            }
        }

        /// Returns empty after recording an error.
        private Optional<ScramAlgorithm> algorithm(byte mechanism) {
            var found =
                    Stream.of(ScramAlgorithm.values())
                            .filter(each -> code(each) == mechanism)
                            .findFirst();
            if (user.isEmpty()) {
                error =
                        new KafkaAdminError(
                                Errors.UNACCEPTABLE_CREDENTIAL, "the user name is empty");
            } else if (found.isEmpty()) {
                error =
                        new KafkaAdminError(
                                Errors.UNSUPPORTED_SASL_MECHANISM,
                                "the mechanism must be SCRAM-SHA-256 or SCRAM-SHA-512");
            } else if (set.containsKey(found.get()) || remove.contains(found.get())) {
                error = DUPLICATE;
            }
            return error == null ? found : Optional.empty();
        }
    }
}
