// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;

import javax.crypto.Mac;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/// The client side of SASL/SCRAM authentication (RFC 5802), which proves knowledge of a password
/// without sending it.
///
/// Not thread-safe. An instance serves one login.
final class ScramClient {

    /// The Base64-encoded GS2 header "n,,": no channel binding and no authorization identity.
    private static final String BINDING = "c=biws";

    private static final int MAX_ITERATIONS = 1_000_000;

    private final SourceSecurityConfig.Login login;
    private final String digest;
    private final String nonce;
    private byte[] expectedServerSignature = {};

    ScramClient(SourceSecurityConfig.Login login) {
        this.login = login;
        this.digest = login.mechanism().substring("SCRAM-".length());
        var random = new byte[18];
        new SecureRandom().nextBytes(random);
        this.nonce = Base64.getEncoder().encodeToString(random);
    }

    /// Returns the client-first-message.
    byte[] clientFirstMessage() {
        return ("n,," + clientFirstBare()).getBytes(StandardCharsets.UTF_8);
    }

    private String clientFirstBare() {
        return "n=" + login.user().replace("=", "=3D").replace(",", "=2C") + ",r=" + nonce;
    }

    /// Returns the client-final-message in response to the server-first-message.
    ///
    /// @throws MigrationException if the server's nonce or iteration count is invalid
    byte[] clientFinalMessage(byte[] serverFirst) {
        var serverFirstMessage = new String(serverFirst, StandardCharsets.UTF_8);
        var attributes = parseAttributes(serverFirstMessage);
        int iterations = Integer.parseInt(attributes.getOrDefault("i", "0"));
        if (!attributes.getOrDefault("r", "").startsWith(nonce)
                || iterations < 1
                || iterations > MAX_ITERATIONS) {
            throw MigrationException.fatal(
                    "SCRAM authentication failed: the broker sent an invalid nonce or iteration"
                            + " count");
        }
        try {
            var salt = Base64.getDecoder().decode(attributes.getOrDefault("s", ""));
            var saltedPassword = saltedPassword(salt, iterations);
            var clientKey = hmac(saltedPassword, "Client Key");
            var storedKey = MessageDigest.getInstance(digest).digest(clientKey);
            var finalWithoutProof = BINDING + ",r=" + attributes.get("r");
            var authMessage =
                    clientFirstBare() + "," + serverFirstMessage + "," + finalWithoutProof;
            var proof = hmac(storedKey, authMessage);
            for (int i = 0; i < proof.length; i++) {
                proof[i] ^= clientKey[i];
            }
            expectedServerSignature = hmac(hmac(saltedPassword, "Server Key"), authMessage);
            return (finalWithoutProof + ",p=" + Base64.getEncoder().encodeToString(proof))
                    .getBytes(StandardCharsets.UTF_8);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /// Returns whether the server-final-message proves that the broker knows the credentials.
    boolean verifyServerSignature(byte[] serverFinal) {
        var attributes = parseAttributes(new String(serverFinal, StandardCharsets.UTF_8));
        return MessageDigest.isEqual(
                expectedServerSignature,
                Base64.getDecoder().decode(attributes.getOrDefault("v", "")));
    }

    private byte[] saltedPassword(byte[] salt, int iterations) throws GeneralSecurityException {
        var name = "PBKDF2WithHmac" + digest.replace("-", "");
        int bits = Integer.parseInt(digest.substring(digest.lastIndexOf('-') + 1));
        var key = new PBEKeySpec(login.password().toCharArray(), salt, iterations, bits);
        return SecretKeyFactory.getInstance(name).generateSecret(key).getEncoded();
    }

    private byte[] hmac(byte[] key, String text) throws GeneralSecurityException {
        var name = "Hmac" + digest.replace("-", "");
        var mac = Mac.getInstance(name);
        mac.init(new SecretKeySpec(key, name));
        return mac.doFinal(text.getBytes(StandardCharsets.UTF_8));
    }

    private static Map<String, String> parseAttributes(String message) {
        var attributes = new HashMap<String, String>();
        for (var attribute : message.split(",", -1)) {
            int at = attribute.indexOf('=');
            if (at > 0) {
                attributes.put(attribute.substring(0, at), attribute.substring(at + 1));
            }
        }
        return attributes;
    }
}
