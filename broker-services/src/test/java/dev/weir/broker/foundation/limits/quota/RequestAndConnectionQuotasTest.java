// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.quota;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.limits.quota.core.QuotaRules;
import dev.weir.broker.foundation.metrics.RequestMeters;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.common.security.QuotaEntity;
import dev.weir.common.security.QuotaKey;
import dev.weir.time.Clock;

import org.junit.jupiter.api.Test;

import java.net.InetAddress;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/// Tests the quotas for request time, partition changes and connections on a virtual clock.
class RequestAndConnectionQuotasTest {

    private static final QuotaEntity USERS =
            new QuotaEntity(QuotaEntity.DEFAULT, QuotaEntity.ABSENT);
    private static final RequestContext ALICE =
            RequestContext.ofConnection(
                    new Principal.User("alice"), "grpc", null, RequestContext.Source.CLIENT);

    private long nowMs;
    private final QuotaEnforcer enforcer =
            new QuotaEnforcer(
                    (_, _, _) -> new CompletableFuture<>(),
                    Clock.of(() -> nowMs * 1_000_000, () -> 0),
                    new OpenStreamRegistry(),
                    RequestMeters.NONE);

    private long admitted(String address, int attempts) {
        return IntStream.range(0, attempts)
                .filter(_ -> enforcer.tryAdmitConnection(InetAddress.ofLiteral(address)))
                .count();
    }

    @Test
    void eachAddressGetsItsConnectionRateDespiteRefusedAttempts() {
        var key = QuotaKey.CONNECTION_CREATION_RATE;
        enforcer.update(
                new QuotaRules(
                        Map.of(
                                QuotaEntity.ofIp(QuotaEntity.DEFAULT),
                                Map.of(key, 2.0),
                                QuotaEntity.ofIp(new QuotaEntity.Named("0:0:0:0:0:0:0:1")),
                                Map.of(key, 5.0))));

        assertThat(admitted("10.0.0.1", 1_000)).isEqualTo(21);
        assertThat(admitted("10.0.0.2", 1_000)).isEqualTo(21);
        assertThat(admitted("::1", 1_000)).isEqualTo(51);
        nowMs += 3_000;
        assertThat(admitted("10.0.0.1", 1_000)).isEqualTo(6);
    }

    @Test
    void largeMutationIsAdmittedAndItsDebtRejectsTheNextOne() {
        enforcer.update(
                new QuotaRules(Map.of(USERS, Map.of(QuotaKey.CONTROLLER_MUTATION_RATE, 2.0))));

        enforcer.admitMutation(30, true, ALICE);

        assertThat(retryDelayOfMutation()).hasSeconds(5);
        assertThat(retryDelayOfMutation()).hasSeconds(5);
        enforcer.admitMutation(2, false, ALICE);
        assertThat(retryDelayOfMutation()).hasSeconds(6);
        enforcer.admitMutation(100, true, RequestContext.ofNode(1));
        nowMs += 6_001;
        enforcer.admitMutation(1, true, ALICE);
    }

    private Duration retryDelayOfMutation() {
        return catchThrowableOfType(
                        ApiException.class, () -> enforcer.admitMutation(1, true, ALICE))
                .error()
                .retryDelay();
    }

    @Test
    void requestTimeDelaysByAtMostOneSecondAndIsForgottenAfterTheWindow() {
        enforcer.update(new QuotaRules(Map.of(USERS, Map.of(QuotaKey.REQUEST_PERCENTAGE, 10.0))));
        var throttle = enforcer.throttle(QuotaKey.REQUEST_PERCENTAGE, ALICE, "");

        throttle.charge(1_000_000);
        assertThat(throttle.delayMs()).isZero();
        throttle.charge(50_000);
        assertThat(throttle.delayMs()).isEqualTo(500);
        throttle.charge(60_000_000);
        assertThat(throttle.delayMs()).isEqualTo(1_000);
        nowMs += 10_000;
        assertThat(throttle.delayMs()).isZero();
        assertThat(enforcer.isActive(QuotaKey.CONTROLLER_MUTATION_RATE)).isFalse();
    }
}
