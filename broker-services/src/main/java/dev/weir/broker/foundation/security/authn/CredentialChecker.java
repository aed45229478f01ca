// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.authn;

import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.authn.LoginResult.Login;
import dev.weir.broker.foundation.security.authn.LoginResult.Rejected;
import dev.weir.mailbox.NamedThreadFactory;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import org.jspecify.annotations.Nullable;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// Verifies clients' credentials when they log in, and detects when those credentials later expire.
/// It is used on nodes that have TLS configured (`tls.dir`). Its threads start when the first
/// password or token arrives, and stop when they are idle.
///
/// Thread-safe; never blocks.
final class CredentialChecker implements AutoCloseable {

    /// A flood of logins can take only a quarter of a large machine's cores.
    private static final int THREADS = Math.max(2, Runtime.getRuntime().availableProcessors() / 4);

    private static final int MAX_PASSWORD_CHARS = 4_096;

    private final ScheduledThreadPoolExecutor pool =
            new ScheduledThreadPoolExecutor(
                    THREADS,
                    new NamedThreadFactory("login"),
                    new ThreadPoolExecutor.DiscardPolicy());
    private final Scheduler scheduler = Scheduler.of(pool);
    private final LoginQueue queue = new LoginQueue(scheduler, Clock.SYSTEM);
    private final Set<Watch> watches = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean isRecheckDue = new AtomicBoolean();
    private final StoredPasswords passwords;
    private final Predicate<String> blockedUsers;
    private final @Nullable TokenVerifier tokens;
    private final CertificateUserMapper certificates;
    private final LoginRecorder recorder;
    private final long failureDelayMs;

    /// @param blockedUsers whether a user name is blocked now
    /// @param tokens null if tokens are not enabled
    /// @param failureDelayMs the minimum time that a refused login takes
    CredentialChecker(
            StoredPasswords passwords,
            Predicate<String> blockedUsers,
            @Nullable TokenSettings tokens,
            CertificateUserMapper certificates,
            LoginRecorder recorder,
            long failureDelayMs) {
        pool.setKeepAliveTime(1, TimeUnit.MINUTES);
        pool.allowCoreThreadTimeOut(true);
        pool.setRemoveOnCancelPolicy(true);
        this.passwords = passwords;
        this.blockedUsers = blockedUsers;
        this.tokens = tokens == null ? null : new TokenVerifier(tokens, queue, scheduler);
        this.certificates = certificates;
        this.recorder = recorder;
        this.failureDelayMs = failureDelayMs;
    }

    LoginRecorder recorder() {
        return recorder;
    }

    CertificateUserMapper certificates() {
        return certificates;
    }

    boolean acceptsTokens() {
        return tokens != null;
    }

    CompletableFuture<LoginResult> checkPassword(
            ClientInfo client, String user, String password, Mechanism mechanism) {
        if (!client.isEncrypted()) {
            return refuse(LoginFailure.PLAINTEXT);
        }
        if (user.isEmpty()
                || password.isEmpty()
                || user.length() + password.length() > MAX_PASSWORD_CHARS) {
            return refuse(LoginFailure.INVALID_PASSWORD);
        }
        return submit(client, user, () -> passwords.check(user, password, mechanism));
    }

    CompletableFuture<LoginResult> checkToken(
            ClientInfo client, String token, Mechanism mechanism) {
        if (!client.isEncrypted()) {
            return refuse(LoginFailure.PLAINTEXT);
        }
        return tokens == null
                ? refuse(LoginFailure.UNSUPPORTED_MECHANISM)
                : tokens.verify(client, token, mechanism);
    }

    SaslExchange scram(ClientInfo client, Mechanism mechanism) {
        return new ScramExchange(
                mechanism, passwords, (user, check) -> submit(client, user, check));
    }

    private CompletableFuture<LoginResult> submit(
            ClientInfo client, String user, Supplier<LoginResult> check) {
        return queue.submit(
                client.network(), client.forwardedClient(), user, client.unlessClosed(check));
    }

    static CompletableFuture<LoginResult> refuse(LoginFailure failure) {
        return CompletableFuture.completedFuture(new Rejected(failure));
    }

    /// Returns `result` once the failure delay has passed since `startMs`. Counting from the start
    /// of the check hides how long it took.
    <T> CompletableFuture<T> afterFailureDelay(long startMs, T result) {
        var delayed = new CompletableFuture<T>();
        long delayMs = startMs + failureDelayMs - Clock.SYSTEM.monotonicMs();
        var _ = scheduler.schedule(delayMs, () -> delayed.complete(result));
        return delayed;
    }

    /// Returns whether the login is that of a blocked user. A super user is never blocked.
    boolean isBlocked(Login login) {
        return login.principal() instanceof Principal.User(var name) && blockedUsers.test(name);
    }

    boolean isValid(Login login) {
        var password = login.password();
        return System.currentTimeMillis() < login.expiresAtMs()
                && !isBlocked(login)
                && (password == null || passwords.isCurrent(login.principal().name(), password));
    }

    /// See [AuthenticationService#watch].
    AuthenticationService.Watch watch(Login login, Runnable onEnded) {
        var watch = new Watch(login, onEnded);
        watches.add(watch);
        watch.check();
        return watch;
    }

    /// Ends the logins whose passwords have changed, or whose users are blocked. Only enqueues
    /// work.
    void onUsersChanged() {
        if (!watches.isEmpty() && isRecheckDue.compareAndSet(false, true)) {
            pool.execute(
                    () -> {
                        isRecheckDue.set(false);
                        watches.stream()
                                .filter(watch -> !isValid(watch.login))
                                .forEach(Watch::check);
                    });
        }
    }

    @Override
    public void close() {
        pool.shutdownNow();
    }

    private final class Watch implements AuthenticationService.Watch {

        private final Login login;
        private final Runnable onEnded;
        private @Nullable Future<?> timer;
        private boolean isClosed;

        Watch(Login login, Runnable onEnded) {
            this.login = login;
            this.onEnded = onEnded;
        }

        /// Schedules the next check. The timer's clock is not the wall clock, so it may fire early.
        synchronized void check() {
            if (isClosed) {
                return;
            }
            if (!isValid(login)) {
                close();
                pool.execute(onEnded);
            } else if (login.expiresAtMs() != Login.NEVER) {
                timer =
                        pool.schedule(
                                this::check,
                                login.expiresAtMs() - System.currentTimeMillis(),
                                TimeUnit.MILLISECONDS);
            }
        }

        @Override
        public synchronized void close() {
            isClosed = true;
            watches.remove(this);
            if (timer != null) {
                timer.cancel(false);
            }
        }
    }
}
