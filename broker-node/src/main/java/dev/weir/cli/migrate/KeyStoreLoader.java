// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.List;
import java.util.Properties;
import java.util.regex.Pattern;

import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/// Loads TLS keys and certificates from Kafka client properties, which may refer to a key store
/// (JKS or PKCS12) or a PEM file, or contain PEM text. Stateless.
final class KeyStoreLoader {

    private static final String PEM = "PEM";
    private static final List<String> KEY_KINDS = List.of("RSA", "EC", "Ed25519");

    private static final Pattern PRIVATE_KEY =
            Pattern.compile(
                    "-+BEGIN (ENCRYPTED )?PRIVATE KEY-+([^-]+)-+END (?:ENCRYPTED )?PRIVATE KEY-+");

    private KeyStoreLoader() {}

    /// Loads a key store or trust store.
    ///
    /// @param prefix `ssl.truststore` or `ssl.keystore`
    /// @return `null` if the properties do not configure one
    static @Nullable KeyStore read(Properties settings, String prefix)
            throws IOException, GeneralSecurityException {
        var location = settings.getProperty(prefix + ".location");
        boolean isPem = PEM.equalsIgnoreCase(settings.getProperty(prefix + ".type", ""));
        if (isPem && location != null) {
            var text = Files.readString(Path.of(location));
            return ofPem(text, text, keyPassword(settings));
        }
        var certificates =
                settings.getProperty(
                        prefix + ".certificates",
                        settings.getProperty(prefix + ".certificate.chain"));
        if (certificates != null) {
            var key = settings.getProperty(prefix + ".key", "");
            return ofPem(certificates, key, keyPassword(settings));
        }
        if (location == null) {
            return null;
        }
        var password = settings.getProperty(prefix + ".password", "").toCharArray();
        return KeyStore.getInstance(new File(location), password);
    }

    /// Returns the password of the private key, which defaults to the key store's password.
    static char[] keyPassword(Properties settings) {
        var storePassword = settings.getProperty("ssl.keystore.password", "");
        return settings.getProperty("ssl.key.password", storePassword).toCharArray();
    }

    private static KeyStore ofPem(String certificates, String key, char[] password)
            throws IOException, GeneralSecurityException {
        var store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        var chain =
                CertificateFactory.getInstance("X.509")
                        .generateCertificates(
                                new ByteArrayInputStream(
                                        certificatesOf(certificates)
                                                .getBytes(StandardCharsets.US_ASCII)));
        var found = PRIVATE_KEY.matcher(key);
        if (found.find()) {
            var bytes = Base64.getMimeDecoder().decode(found.group(2).strip());
            var privateKey = found.group(1) == null ? privateKey(bytes) : decrypt(bytes, password);
            store.setKeyEntry("key", privateKey, password, chain.toArray(Certificate[]::new));
            return store;
        }
        int number = 0;
        for (var certificate : chain) {
            store.setCertificateEntry("certificate-" + number, certificate);
            number++;
        }
        return store;
    }

    /// Removes any private key from PEM text, because the certificate factory rejects it.
    private static String certificatesOf(String text) {
        return PRIVATE_KEY.matcher(text).replaceAll("");
    }

    private static PrivateKey privateKey(byte[] bytes) throws GeneralSecurityException {
        for (var kind : KEY_KINDS) {
            try {
                return KeyFactory.getInstance(kind).generatePrivate(new PKCS8EncodedKeySpec(bytes));
            } catch (InvalidKeySpecException e) {
                // Try the next algorithm.
            }
        }
        throw new InvalidKeySpecException(
                "the private key's algorithm is not supported; expected one of " + KEY_KINDS);
    }

    private static PrivateKey decrypt(byte[] bytes, char[] password)
            throws IOException, GeneralSecurityException {
        var encrypted = new EncryptedPrivateKeyInfo(bytes);
        var scheme = encrypted.getAlgParameters();
        var name = scheme == null ? encrypted.getAlgName() : scheme.toString();
        var secret = SecretKeyFactory.getInstance(name).generateSecret(new PBEKeySpec(password));
        var cipher = Cipher.getInstance(name);
        cipher.init(Cipher.DECRYPT_MODE, secret, scheme);
        return privateKey(encrypted.getKeySpec(cipher).getEncoded());
    }
}
