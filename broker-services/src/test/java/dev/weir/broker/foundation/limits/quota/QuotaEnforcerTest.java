// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.quota;

import static dev.weir.common.security.QuotaEntity.ABSENT;
import static dev.weir.common.security.QuotaEntity.DEFAULT;
import static dev.weir.common.security.QuotaKey.CONSUMER_BYTE_RATE;
import static dev.weir.common.security.QuotaKey.PRODUCER_BYTE_RATE;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.limits.quota.core.QuotaRules;
import dev.weir.broker.foundation.metrics.RequestMeters;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.common.security.QuotaEntity;
import dev.weir.common.security.QuotaKey;
import dev.weir.time.Clock;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/// Tests the rules of client quotas on a simulated clock.
class QuotaEnforcerTest {

    private static final QuotaEntity.Part ALICE = new QuotaEntity.Named("alice");
    private static final QuotaEntity.Part APP = new QuotaEntity.Named("app");

    private record Timer(long dueMs, long sequence, Runnable task) {}

    private final PriorityQueue<Timer> timers =
            new PriorityQueue<>(
                    Comparator.comparingLong(Timer::dueMs).thenComparingLong(Timer::sequence));
    private final OpenStreamRegistry streams = new OpenStreamRegistry();
    private long nowMs;
    private long sequence;
    private final QuotaEnforcer quotas =
            new QuotaEnforcer(
                    this::schedule,
                    Clock.of(() -> nowMs * 1_000_000, () -> 0),
                    streams,
                    RequestMeters.NONE);

    @Test
    void appliesMostSpecificEntityInKafkasOrder() {
        var order =
                List.of(
                        entity(ALICE, APP),
                        entity(ALICE, DEFAULT),
                        entity(ALICE, ABSENT),
                        entity(DEFAULT, APP),
                        entity(DEFAULT, DEFAULT),
                        entity(DEFAULT, ABSENT),
                        entity(ABSENT, APP),
                        entity(ABSENT, DEFAULT));
        var throttle = throttle("alice", "app");
        var all = new HashMap<QuotaEntity, Map<QuotaKey, Double>>();

        for (int i = order.size() - 1; i >= 0; i--) {
            all.put(order.get(i), Map.of(PRODUCER_BYTE_RATE, 100.0 + i));
            quotas.update(new QuotaRules(Map.copyOf(all)));
            assertThat(throttle.limitResponseBytes(1_000)).isEqualTo(100 + i);
        }
    }

    @Test
    void resolvesEachKeySeparately() {
        quotas.update(
                new QuotaRules(
                        Map.of(
                                entity(ALICE, ABSENT),
                                Map.of(CONSUMER_BYTE_RATE, 7.0),
                                entity(DEFAULT, ABSENT),
                                Map.of(PRODUCER_BYTE_RATE, 9.0))));

        assertThat(throttle("alice", "app").limitResponseBytes(1_000)).isEqualTo(9);
    }

    @Test
    void sharesQuotaAmongClientsThatTheEntityDoesNotDistinguish() {
        assertThat(sharers(entity(ALICE, ABSENT))).containsExactly("alice/app", "alice/other");
        assertThat(sharers(entity(DEFAULT, ABSENT))).containsExactly("alice/app", "alice/other");
        assertThat(sharers(entity(ABSENT, APP))).containsExactly("alice/app", "bob/app");
        assertThat(sharers(entity(ABSENT, DEFAULT))).containsExactly("alice/app", "bob/app");
        assertThat(sharers(entity(DEFAULT, DEFAULT))).containsExactly("alice/app");
    }

    @Test
    void exemptsNodesForwardedRequestsAndUnnamedSuperUsers() {
        set(entity(DEFAULT, ABSENT), 1_000);

        assertThat(isLimited(user("alice"))).isTrue();
        assertThat(isLimited(caller(Principal.ANONYMOUS))).isTrue();
        assertThat(isLimited(user("alice").withSource(RequestContext.Source.OTHER_NODE))).isFalse();
        assertThat(isLimited(user("alice").withSource(RequestContext.Source.THIS_NODE))).isFalse();
        assertThat(isLimited(caller(new Principal.Node(1)))).isFalse();
        assertThat(isLimited(caller(new Principal.SuperUser("alice")))).isFalse();
        set(entity(ALICE, ABSENT), 1_000);
        assertThat(isLimited(caller(new Principal.SuperUser("alice")))).isTrue();
        set(entity(new QuotaEntity.Named("ANONYMOUS"), ABSENT), 1_000);
        assertThat(isLimited(caller(Principal.ANONYMOUS))).isTrue();
    }

    @Test
    void burstIsOneSecondHoweverLongTheClientWasIdle() {
        set(entity(ALICE, ABSENT), 1_000);
        var throttle = throttle("alice", "app");
        throttle.charge(1);
        advance(3_600_000);

        throttle.charge(1_000);
        assertThat(throttle.delayMs()).isZero();
        throttle.charge(500);
        assertThat(throttle.delayMs()).isEqualTo(500);
    }

    @Test
    void greedyStreamsShareTheRateEqually() {
        set(entity(ALICE, ABSENT), 10_000);
        var sent = Stream.generate(AtomicLong::new).limit(10).toList();

        sent.forEach(bytes -> sendForever(throttle("alice", "app"), bytes));
        advance(1_000_000);

        assertThat(sent)
                .allSatisfy(bytes -> assertThat(bytes.get()).isBetween(980_000L, 1_020_000L));
    }

    @Test
    void newStreamWaitsForDebtOfClosedOne() {
        set(entity(ALICE, ABSENT), 1_000);
        try (var first = throttle("alice", "app")) {
            first.charge(3_601_000);
        }
        var resumed = new AtomicInteger();

        assertThat(throttle("alice", "new").tryAdmit(resumed::incrementAndGet)).isFalse();
        advance(3_599_999);
        assertThat(resumed).hasValue(0);
        advance(1);
        assertThat(resumed).hasValue(1);
    }

    @Test
    void raisingOrRemovingQuotaShortensWaitInProgress() {
        set(entity(ALICE, ABSENT), 1);
        var throttle = throttle("alice", "app");
        var resumed = new AtomicInteger();
        throttle.charge(1_000_001);
        assertThat(throttle.tryAdmit(resumed::incrementAndGet)).isFalse();

        set(entity(ALICE, ABSENT), 1_000_000);
        advance(0);
        assertThat(throttle.remainingWaitMs()).isEqualTo(1_000);
        quotas.update(QuotaRules.NONE);
        advance(0);

        assertThat(resumed).hasValue(1);
        advance(2_000_000_000);
        assertThat(resumed).hasValue(1);
    }

    @Test
    void loweringQuotaDoesNotTurnSmallDebtIntoLongDelay() {
        set(entity(ALICE, ABSENT), 10_000_000);
        var throttle = throttle("alice", "app");
        throttle.charge(15_000_000);

        set(entity(ALICE, ABSENT), 1_000);

        assertThat(throttle.delayMs()).isEqualTo(10_000);
    }

    @Test
    void concurrentRequestsReachDebtLimit() {
        set(entity(ALICE, ABSENT), 1_000);
        var throttle = throttle("alice", "app");

        throttle.charge(64 << 20);
        assertThat(throttle.isAtDebtLimit()).isFalse();
        throttle.charge(1 << 20);
        assertThat(throttle.isAtDebtLimit()).isTrue();
    }

    @Test
    void delaysCallWithinDeadlineAndOtherwiseRejectsItWithRetryDelay() {
        set(entity(ALICE, ABSENT), 1_000);
        throttle("alice", "").charge(6_000);

        var delay = quotas.delay(throttle("alice", ""), user("alice").withDeadline(10_000));

        assertThatThrownBy(
                        () ->
                                quotas.delay(
                                                throttle("alice", ""),
                                                user("alice").withDeadline(5_000))
                                        .join())
                .isInstanceOfSatisfying(
                        ApiException.class,
                        e -> {
                            assertThat(e.error().reason()).isEqualTo(ErrorReason.QUOTA_EXCEEDED);
                            assertThat(e.error().retryDelay()).isEqualTo(Duration.ofSeconds(5));
                        });
        advance(4_999);
        assertThat(delay).isNotDone();
        advance(1);
        assertThat(delay).isCompleted();
        assertThat(streams.count()).isZero();
    }

    @Test
    void shutdownEndsDelayedCall() {
        set(entity(ALICE, ABSENT), 1_000);
        throttle("alice", "").charge(6_000);
        var delay = quotas.delay(throttle("alice", ""), user("alice"));

        streams.stopAll();

        assertThat(delay).isCompletedExceptionally();
    }

    @Test
    void floodOfClientIdsCancelsNoDebtAndSharesOneBucketPerUser() {
        set(entity(DEFAULT, DEFAULT), 1_000);
        throttle("alice", "app").charge(101_000);

        for (int i = 0; i < QuotaEnforcer.MAX_BUCKETS + 1_000; i++) {
            throttle("alice", "id-" + i).charge(11_000);
        }
        advance(2_000);

        assertThat(throttle("alice", "app").delayMs()).isEqualTo(98_000);
        assertThat(throttle("alice", "unseen").delayMs()).isGreaterThan(10_000_000);
        assertThat(throttle("bob", "unseen").delayMs()).isZero();
        advance(10_000);
        assertThat(throttle("alice", "unseen").delayMs())
                .as("after the eviction of full buckets")
                .isZero();
        assertThat(throttle("alice", "app").delayMs()).isEqualTo(88_000);
    }

    private static void sendForever(Throttle throttle, AtomicLong sent) {
        while (throttle.tryAdmit(() -> sendForever(throttle, sent))) {
            throttle.charge(1_000);
            sent.addAndGet(1_000);
        }
    }

    /// Returns the clients that are delayed by the requests of `alice/app`.
    private List<String> sharers(QuotaEntity entity) {
        set(entity, 1_000);
        throttle("alice", "app").charge(2_000);
        return Stream.of("alice/app", "alice/other", "bob/app", "bob/other")
                .filter(
                        name ->
                                throttle(name.split("/", -1)[0], name.split("/", -1)[1]).delayMs()
                                        > 0)
                .toList();
    }

    private boolean isLimited(RequestContext caller) {
        var throttle = quotas.throttle(PRODUCER_BYTE_RATE, caller, "");
        throttle.charge(2_000);
        return throttle.delayMs() > 0;
    }

    private void set(QuotaEntity entity, double rate) {
        quotas.update(new QuotaRules(Map.of(entity, Map.of(PRODUCER_BYTE_RATE, rate))));
    }

    private Throttle throttle(String user, String clientId) {
        return quotas.throttle(PRODUCER_BYTE_RATE, user(user), clientId);
    }

    private static QuotaEntity entity(QuotaEntity.Part user, QuotaEntity.Part clientId) {
        return new QuotaEntity(user, clientId);
    }

    private static RequestContext user(String name) {
        return caller(new Principal.User(name));
    }

    private static RequestContext caller(Principal principal) {
        return RequestContext.ofConnection(principal, "test", null, RequestContext.Source.CLIENT);
    }

    private Future<?> schedule(long delay, TimeUnit unit, Runnable task) {
        var future = new FutureTask<>(task, true);
        timers.add(new Timer(nowMs + unit.toMillis(delay), sequence++, future));
        return future;
    }

    private void advance(long ms) {
        long endMs = nowMs + ms;
        while (!timers.isEmpty() && timers.element().dueMs() <= endMs) {
            var timer = timers.remove();
            nowMs = timer.dueMs();
            timer.task().run();
        }
        nowMs = endMs;
    }
}
