// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.authn;

import dev.weir.broker.foundation.security.authn.LoginResult.Login;
import dev.weir.broker.foundation.security.authn.LoginResult.Rejected;

import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFinalMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFirstMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFinalMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFirstMessage;
import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.security.InvalidKeyException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

import javax.security.sasl.SaslException;

/// Implements the server side of one SCRAM login (RFC 5802), without channel binding. It uses
/// `kafka-clients` for the messages, nonces and signatures. Exceptions from that library are
/// replaced by a generic login failure, because their text would expose the client's login message.
///
/// Kafka's `ScramSaslServer` is not used, because it refuses two kinds of clients: those with a
/// non-ASCII user name, and librdkafka before 2.6.1, which repeats its own nonce in its final
/// message.
///
/// As in Kafka, names and passwords are not normalized. A client that applies SASLprep can log in
/// only with those that SASLprep leaves unchanged.
final class ScramExchange implements SaslExchange {

    private static final int MAX_FIRST_MESSAGE_BYTES = 4_096;

    /// Limits the recursion of the parser's regular expressions.
    private static final int MAX_PARSED_BYTES = 1_024;

    private final Mechanism mechanism;
    private final StoredPasswords passwords;
    private final Checker checker;
    private @Nullable Started started;

    /// Runs the check of a user's proof in its turn; see [LoginQueue].
    interface Checker {
        CompletableFuture<LoginResult> submit(String user, Supplier<LoginResult> check);
    }

    private record Started(
            String header,
            ClientFirstMessage client,
            ServerFirstMessage server,
            StoredPasswords.Verifier verifier) {}

    ScramExchange(Mechanism mechanism, StoredPasswords passwords, Checker checker) {
        this.mechanism = mechanism;
        this.passwords = passwords;
        this.checker = checker;
    }

    @Override
    public CompletableFuture<Step> evaluate(byte[] message) {
        try {
            return started == null
                    ? CompletableFuture.completedFuture(start(message))
                    : finish(started, message);
        } catch (SaslException | InvalidKeyException | IllegalArgumentException _) {
            return CompletableFuture.completedFuture(failure(LoginFailure.MALFORMED));
        }
    }

    private Step start(byte[] message) throws SaslException {
        if (message.length > MAX_FIRST_MESSAGE_BYTES) {
            return failure(LoginFailure.MALFORMED);
        }
        // The channel binding flag, the authorization id, the name, and the nonce with extensions.
        var parts = Utf8.decode(message).split(",", 4);
        if (parts.length < 4
                || !parts[0].equals("n")
                || !parts[2].startsWith("n=")
                || parts[3].length() > MAX_PARSED_BYTES) {
            return failure(LoginFailure.MALFORMED);
        }
        var name = parts[2].substring(2);
        if (!parts[1].isEmpty() && !parts[1].equals("a=" + name)) {
            return failure(LoginFailure.AUTHORIZATION_ID);
        }
        // The parser accepts only ASCII, so it gets a placeholder for the name.
        var parsed = new ClientFirstMessage(ScramFormatter.toBytes("n,,n=user," + parts[3]));
        if (parsed.extensions().tokenAuthenticated()) {
            return failure(LoginFailure.UNSUPPORTED_MECHANISM);
        }
        var client = new ClientFirstMessage(name, parsed.nonce(), parsed.extensions().map());
        var verifier = passwords.verifier(ScramFormatter.username(name), mechanism);
        var server =
                new ServerFirstMessage(
                        client.nonce(),
                        StoredPasswords.formatter(mechanism).secureRandomString(),
                        verifier.credential().salt(),
                        verifier.credential().iterations());
        started = new Started("n," + parts[1] + ",", client, server, verifier);
        return new Step.Challenge(server.toBytes());
    }

    private CompletableFuture<Step> finish(Started first, byte[] message)
            throws SaslException, InvalidKeyException {
        if (message.length > MAX_PARSED_BYTES) {
            return CompletableFuture.completedFuture(failure(LoginFailure.MALFORMED));
        }
        var last = new ClientFinalMessage(message);
        if (!continues(first, last)) {
            return CompletableFuture.completedFuture(failure(LoginFailure.OUT_OF_ORDER));
        }
        var formatter = StoredPasswords.formatter(mechanism);
        var credential = first.verifier.credential();
        var clientSignature =
                formatter.clientSignature(credential.storedKey(), first.client, first.server, last);
        var storedKey = formatter.storedKey(clientSignature, last.proof());
        var serverSignature =
                formatter.serverSignature(credential.serverKey(), first.client, first.server, last);
        return checker.submit(
                        first.verifier.user(),
                        () -> passwords.conclude(first.verifier, storedKey, mechanism))
                .thenApply(
                        result ->
                                result instanceof Login
                                        ? new Step.Finished(
                                                result,
                                                new ServerFinalMessage(null, serverSignature)
                                                        .toBytes())
                                        : new Step.Finished(result));
    }

    /// Returns whether a final message belongs to this exchange, and not to a recorded one.
    private static boolean continues(Started first, ClientFinalMessage last) {
        var header = new String(last.channelBinding(), StandardCharsets.UTF_8);
        var nonce = first.server.nonce();
        // Some clients omit the authorization id here.
        return (header.equals(first.header) || header.equals("n,,"))
                && (last.nonce().equals(nonce)
                        || last.nonce().equals(first.client.nonce() + nonce));
    }

    private static Step failure(LoginFailure failure) {
        return new Step.Finished(new Rejected(failure));
    }
}
