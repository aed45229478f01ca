// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.authn;

import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.authn.LoginResult.Login;
import dev.weir.broker.foundation.security.authn.LoginResult.Rejected;
import dev.weir.common.security.ScramVerifier;

import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.jspecify.annotations.Nullable;

import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.InvalidKeyException;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

/// Checks passwords against the SCRAM credentials that are stored in the cluster's metadata.
///
/// A login attempt must not reveal whether a user exists. For an unknown user, this class therefore
/// makes up a decoy credential that no password matches. The decoy copies the salt format and
/// iteration count of an existing user. Its salt is derived from the user name and a random key in
/// the metadata, so, like a real salt, it is the same on every node and at every attempt. A client
/// cannot compute this salt to recognize the decoy. The cluster id would not do as the key, because
/// it can be configured.
///
/// The key is the cluster's formation id. Users who have logged in can learn it, and so can readers
/// of the cluster's bucket, backups or logs. They can therefore recognize a decoy.
///
/// Thread-safe.
final class StoredPasswords {

    private static final List<Mechanism> MECHANISMS =
            List.of(Mechanism.SCRAM_SHA_256, Mechanism.SCRAM_SHA_512);

    private static final int TEXT_SALT_BITS = 130;

    private final Source source;

    /// The current verifiers.
    interface Source {
        @Nullable ScramCredential find(String user, Mechanism mechanism);

        /// Returns the name of the first user, or an empty string if there is none.
        String firstUser();

        /// Returns a value that is equal on all nodes, never changes, and is unknown to clients
        /// that have not logged in.
        UUID decoyKey();
    }

    /// A verifier for a claimed name.
    ///
    /// @param isDecoy whether the name has no password for this mechanism
    record Verifier(
            String user, Mechanism mechanism, ScramCredential credential, boolean isDecoy) {}

    StoredPasswords(Source source) {
        this.source = source;
    }

    static ScramFormatter formatter(Mechanism mechanism) {
        try {
            return new ScramFormatter(ScramMechanism.forMechanismName(mechanism.label()));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    /// Returns the user's verifier, or a decoy. Both take the same time.
    Verifier verifier(String user, Mechanism mechanism) {
        var decoy = decoy(user, mechanism);
        var stored = find(user, mechanism);
        return new Verifier(user, mechanism, stored == null ? decoy : stored, stored == null);
    }

    /// Checks a password against each of the user's verifiers. Takes milliseconds.
    LoginResult check(String user, String password, Mechanism presentedBy) {
        var model = exists(user) ? user : source.firstUser();
        for (var mechanism : MECHANISMS) {
            if (find(model, mechanism) == null) {
                continue;
            }
            var verifier = verifier(user, mechanism);
            var result = conclude(verifier, storedKey(verifier, password), presentedBy);
            if (result instanceof Login) {
                return result;
            }
        }
        return rejection(user);
    }

    /// Compares the stored key that a client's password or proof yields with the user's current
    /// one.
    LoginResult conclude(Verifier verifier, byte[] storedKey, Mechanism presentedBy) {
        var presented = new PasswordVersion(verifier.mechanism, storedKey);
        return isCurrent(verifier.user, presented) && !verifier.isDecoy
                ? new Login(new Principal.User(verifier.user), presentedBy, Login.NEVER, presented)
                : rejection(verifier.user);
    }

    /// Returns whether the user still has this password.
    boolean isCurrent(String user, PasswordVersion password) {
        var stored = find(user, password.mechanism());
        return stored != null
                && password.equals(new PasswordVersion(password.mechanism(), stored.storedKey()));
    }

    private Rejected rejection(String user) {
        return new Rejected(LoginFailure.INVALID_PASSWORD, exists(user) ? user : "");
    }

    private boolean exists(String user) {
        return MECHANISMS.stream().anyMatch(mechanism -> find(user, mechanism) != null);
    }

    private @Nullable ScramCredential find(String user, Mechanism mechanism) {
        return user.equalsIgnoreCase(Principal.ANONYMOUS.name())
                ? null
                : source.find(user, mechanism);
    }

    private static byte[] storedKey(Verifier verifier, String password) {
        try {
            var formatter = formatter(verifier.mechanism);
            var salted =
                    formatter.saltedPassword(
                            password, verifier.credential.salt(), verifier.credential.iterations());
            return formatter.storedKey(formatter.clientKey(salted));
        } catch (InvalidKeyException e) {
            throw new IllegalStateException(e);
        }
    }

    private ScramCredential decoy(String user, Mechanism mechanism) {
        var model = find(source.firstUser(), mechanism);
        var formatter = formatter(mechanism);
        try {
            var decoyKey = source.decoyKey().toString().getBytes(StandardCharsets.UTF_8);
            var random = formatter.hmac(decoyKey, user.getBytes(StandardCharsets.UTF_8));
            var salt =
                    model == null || isText(model.salt())
                            ? textSalt(random)
                            : Arrays.copyOf(random, Math.min(random.length, model.salt().length));
            var key = new byte[random.length];
            return new ScramCredential(
                    salt,
                    key,
                    key,
                    model == null ? ScramVerifier.MIN_ITERATIONS : model.iterations());
        } catch (InvalidKeyException e) {
            throw new IllegalStateException(e);
        }
    }

    /// Returns a salt with the distribution of those that Weir and Kafka's tools generate.
    private static byte[] textSalt(byte[] random) {
        var number =
                new BigInteger(1, random).shiftRight(random.length * Byte.SIZE - TEXT_SALT_BITS);
        return number.toString(Character.MAX_RADIX).getBytes(StandardCharsets.UTF_8);
    }

    private static boolean isText(byte[] salt) {
        return IntStream.range(0, salt.length)
                .allMatch(i -> Character.digit(salt[i], Character.MAX_RADIX) >= 0);
    }
}
