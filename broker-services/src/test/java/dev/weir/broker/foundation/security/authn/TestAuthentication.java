// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.authn;

import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.security.AuditEvent;
import dev.weir.broker.foundation.security.Authenticator;
import dev.weir.broker.foundation.security.authn.LoginResult.Login;
import dev.weir.broker.foundation.security.authn.LoginResult.Rejected;
import dev.weir.broker.foundation.security.authn.SaslExchange.Step;

import org.apache.kafka.common.security.scram.ScramCredential;
import org.jspecify.annotations.Nullable;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// An [AuthenticationService] whose users are in a map instead of the metadata.
final class TestAuthentication implements StoredPasswords.Source, AutoCloseable {

    private static final UUID DECOY_KEY = UUID.randomUUID();
    private static final NodeMetrics METRICS = new NodeMetrics();

    final List<AuditEvent> audit = new CopyOnWriteArrayList<>();
    final AuthenticationService service;

    private final CredentialChecker checker;
    private final Map<String, Map<Mechanism, ScramCredential>> users = new ConcurrentHashMap<>();

    TestAuthentication(@Nullable TokenSettings tokens, long failureDelayMs) {
        checker =
                new CredentialChecker(
                        new StoredPasswords(this),
                        _ -> false,
                        tokens,
                        CertificateUserMapper.NONE,
                        new LoginRecorder(audit::add, METRICS),
                        failureDelayMs);
        // Anonymous clients are allowed, to show that invalid credentials do not fall back to them.
        service = new AuthenticationService(Authenticator.NONE, checker, true, 0);
    }

    void setPassword(String user, String password, Mechanism mechanism) {
        users.computeIfAbsent(user, _ -> new ConcurrentHashMap<>())
                .put(
                        mechanism,
                        StoredPasswords.formatter(mechanism).generateCredential(password, 4_100));
        checker.onUsersChanged();
    }

    void delete(String user) {
        users.remove(user);
        checker.onUsersChanged();
    }

    ConnectionAuthenticator connect() {
        return connect(true);
    }

    ConnectionAuthenticator connect(boolean isEncrypted) {
        return connect(isEncrypted, () -> true);
    }

    ConnectionAuthenticator connect(boolean isEncrypted, BooleanSupplier isOpen) {
        return service.connect(
                new ClientInfo(
                        "test",
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 1),
                        null,
                        isEncrypted,
                        isOpen));
    }

    /// Returns the user of a login, or the cause of a refusal.
    static String outcome(CompletableFuture<LoginResult> result) {
        return outcome(result.orTimeout(20, TimeUnit.SECONDS).join());
    }

    static String outcome(LoginResult result) {
        return switch (result) {
            case Login login -> login.principal().name();
            case Rejected rejected -> rejected.failure().name();
        };
    }

    static Step send(SaslExchange exchange, String message) {
        return exchange.evaluate(message.getBytes(StandardCharsets.UTF_8))
                .orTimeout(20, TimeUnit.SECONDS)
                .join();
    }

    static String outcome(Step step) {
        return switch (step) {
            case Step.Challenge challenge ->
                    new String(challenge.message(), StandardCharsets.UTF_8);
            case Step.Finished finished -> outcome(finished.result());
        };
    }

    @Override
    public @Nullable ScramCredential find(String user, Mechanism mechanism) {
        return users.getOrDefault(user, Map.of()).get(mechanism);
    }

    @Override
    public String firstUser() {
        return users.keySet().stream().sorted().findFirst().orElse("");
    }

    @Override
    public UUID decoyKey() {
        return DECOY_KEY;
    }

    @Override
    public void close() {
        service.close();
    }
}
