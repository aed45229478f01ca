// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.authn;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.authn.LoginResult.Login;
import dev.weir.broker.foundation.security.authn.LoginResult.Rejected;
import dev.weir.time.Clock;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Tests the order in which logins are processed and the back-off after failed logins, on a
/// simulated clock.
class LoginQueueTest {

    private static final LoginResult ACCEPTED =
            new Login(new Principal.User("alice"), Mechanism.PLAIN, Login.NEVER, null);
    private static final LoginResult REFUSED = new Rejected(LoginFailure.INVALID_PASSWORD);

    private record Task(long dueMs, long order, Runnable work) {}

    private final PriorityQueue<Task> tasks =
            new PriorityQueue<>(
                    Comparator.comparingLong(Task::dueMs).thenComparingLong(Task::order));
    private long nowMs;
    private long order;
    private final LoginQueue queue =
            new LoginQueue(
                    (delay, unit, work) -> {
                        tasks.add(new Task(nowMs + unit.toMillis(delay), order++, work));
                        return new CompletableFuture<>();
                    },
                    Clock.of(() -> nowMs * 1_000_000, () -> 0));

    @Test
    void addressThatKeepsFailingIsSlowedDownBeforeItsChecksRun() {
        var guesses =
                IntStream.range(0, 50).mapToObj(i -> checkedAt("a", "user-" + i, REFUSED)).toList();
        var neighbor = checkedAt("b", "alice", ACCEPTED);
        runAll();

        assertThat(guesses.get(LoginQueue.FREE_FAILURES)).isCompletedWithValue(0L);
        assertThat(guesses.get(49).join() - guesses.get(48).join())
                .isEqualTo(LoginQueue.MAX_PAUSE_MS);
        assertThat(neighbor).isCompletedWithValue(0L);
    }

    @Test
    void otherUserAtTheSameAddressOvertakesTheFailingOne() {
        IntStream.range(0, 30)
                .forEach(_ -> queue.submit("a", "", "mallory", () -> REFUSED).isDone());
        runAll();
        long startMs = nowMs;

        IntStream.range(0, 30)
                .forEach(_ -> queue.submit("a", "", "mallory", () -> REFUSED).isDone());
        var alice = checkedAt("a", "alice", ACCEPTED);
        runAll();

        assertThat(alice).isCompletedWithValue(startMs);
    }

    @Test
    void otherUserIsServedAlthoughTheFailingOneFillsTheQueueOfTheirAddress() {
        var flood =
                IntStream.range(0, LoginQueue.MAX_WAITING_PER_ADDRESS)
                        .mapToObj(_ -> queue.submit("a", "", "mallory", () -> REFUSED))
                        .toList();
        tasks.remove().work.run();
        var last = queue.submit("a", "", "mallory", () -> REFUSED);

        var alice = queue.submit("a", "", "alice", () -> ACCEPTED);
        runAll();

        assertThat(alice).isCompletedWithValue(ACCEPTED);
        assertThat(last).isCompletedWithValue(new Rejected(LoginFailure.OVERLOADED));
        assertThat(flood).allMatch(CompletableFuture::isDone);
    }

    @Test
    void userWhoHasLoggedInBeforeIsServedDuringAFloodOfNewNames() {
        var _ = queue.submit("a", "", "alice", () -> ACCEPTED);
        runAll();
        IntStream.range(0, 1_000)
                .forEach(i -> queue.submit("a", "", "user-" + i, () -> REFUSED).isDone());

        var alice = queue.submit("a", "", "alice", () -> ACCEPTED);
        tasks.remove().work.run();

        assertThat(alice).isCompletedWithValue(ACCEPTED);
    }

    @Test
    void guessesForAUserWhoHasLoggedInBeforeLoseTheirPriority() {
        var _ = queue.submit("a", "", "alice", () -> ACCEPTED);
        runAll();
        IntStream.range(0, 30).forEach(_ -> queue.submit("a", "", "alice", () -> REFUSED).isDone());

        var bob = checkedAt("a", "bob", ACCEPTED);
        runAll();

        assertThat(bob).isCompletedWithValue(0L);
    }

    @Test
    void floodOfValidLoginsDoesNotDelayOtherUsersOfItsAddress() {
        Stream.of("mallory", "alice")
                .forEach(name -> queue.submit("a", "", name, () -> ACCEPTED).isDone());
        runAll();
        var checked = new ArrayList<String>();
        var names = new ArrayList<>(Collections.nCopies(1_000, "mallory"));
        names.addAll(List.of("alice", "new user"));

        for (var name : names) {
            var _ =
                    queue.submit(
                            "a",
                            "",
                            name,
                            () -> {
                                checked.add(name);
                                return ACCEPTED;
                            });
        }
        runAll();

        assertThat(checked.subList(0, 2)).contains("alice");
        assertThat(checked.subList(0, LoginQueue.LOWER_PRIORITY_INTERVAL)).contains("new user");
    }

    @Test
    void failuresAreForgottenAfterAMinute() {
        IntStream.range(0, 30).forEach(_ -> queue.submit("a", "", "alice", () -> REFUSED).isDone());
        runAll();
        nowMs += 61_000;

        var first = checkedAt("a", "alice", REFUSED);
        var second = checkedAt("a", "alice", REFUSED);
        runAll();

        assertThat(second).isCompletedWithValue(first.join());
    }

    @Test
    void fullAddressIsRefusedWhileOthersAreServed() {
        IntStream.range(0, LoginQueue.MAX_WAITING_PER_ADDRESS)
                .forEach(_ -> queue.submit("a", "", "x", () -> ACCEPTED).isDone());

        assertThat(queue.submit("a", "", "x", () -> ACCEPTED))
                .isCompletedWithValue(new Rejected(LoginFailure.OVERLOADED));
        var other = queue.submit("b", "", "x", () -> ACCEPTED);
        runAll();
        assertThat(other).isCompletedWithValue(ACCEPTED);
    }

    @Test
    void checkThatThrowsIsARefusalAndTheNextOneRuns() {
        var broken =
                queue.submit(
                        "a",
                        "",
                        "x",
                        () -> {
                            throw new StackOverflowError();
                        });
        var next = queue.submit("a", "", "x", () -> ACCEPTED);
        runAll();

        assertThat(broken).isCompletedWithValue(new Rejected(LoginFailure.MALFORMED));
        assertThat(next).isCompletedWithValue(ACCEPTED);
    }

    @Test
    void floodOfOtherForwardedClientsDelaysNeitherANewUserNorAGuessedOne() {
        Runnable flood =
                () ->
                        IntStream.range(0, 600)
                                .forEach(
                                        i ->
                                                queue.submit(
                                                                "proxy",
                                                                "attacker-" + i % 3,
                                                                "user-" + i,
                                                                () -> REFUSED)
                                                        .isDone());
        flood.run();
        IntStream.range(0, 3).forEach(_ -> tasks.remove().work.run());
        flood.run();

        var logins =
                Stream.of("new user", "user-0")
                        .map(
                                name ->
                                        queue.submit("proxy", "neighbor", name, () -> ACCEPTED)
                                                .thenApply(result -> List.of(result, nowMs)))
                        .toList();
        flood.run();
        runAll();

        assertThat(logins)
                .extracting(CompletableFuture::join)
                .allMatch(List.of(ACCEPTED, 0L)::equals);
    }

    @Test
    void forgedForwardedClientsGainNeitherGuessesNorPriority() {
        var _ = checkedAt("a", "alice", ACCEPTED);
        runAll();
        var guesses =
                IntStream.range(0, 600)
                        .mapToObj(i -> queue.submit("a", "forged-" + i, "user-" + i, () -> REFUSED))
                        .toList();
        var alice = queue.submit("a", "", "alice", () -> ACCEPTED);
        assertThat(guesses.getLast()).isCompletedWithValue(new Rejected(LoginFailure.OVERLOADED));

        tasks.remove().work.run();
        assertThat(alice).isCompletedWithValue(ACCEPTED);
        runAll();

        assertThat(guesses).filteredOn(guess -> guess.join().equals(REFUSED)).hasSizeLessThan(120);
    }

    private CompletableFuture<Long> checkedAt(String address, String name, LoginResult result) {
        return queue.submit(address, "", name, () -> result).thenApply(_ -> nowMs);
    }

    private void runAll() {
        for (var task = tasks.poll(); task != null; task = tasks.poll()) {
            nowMs = Math.max(nowMs, task.dueMs);
            task.work.run();
        }
    }
}
