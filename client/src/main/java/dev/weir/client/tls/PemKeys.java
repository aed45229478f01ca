// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.tls;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.regex.Pattern;

/// Reads an unencrypted private key from PEM text (RFC 7468), in the formats PKCS #8, PKCS #1 (`RSA
/// PRIVATE KEY`) and SEC 1 (`EC PRIVATE KEY`). The JDK reads only PKCS #8, but cert-manager writes
/// the other two formats by default.
final class PemKeys {
    private static final Pattern KEY =
            Pattern.compile(
                    "-----BEGIN (RSA |EC |ENCRYPTED |)PRIVATE KEY-----(.*?)-----END \\1PRIVATE"
                            + " KEY-----",
                    Pattern.DOTALL);
    private static final int INTEGER = 0x02;
    private static final int OCTET_STRING = 0x04;
    private static final int SEQUENCE = 0x30;
    private static final int LONG_LENGTH = 0x80;

    private PemKeys() {}

    /// Returns the key in `pem`, after checking that it belongs to `publicKey`.
    ///
    /// @param file the source of `pem`, for messages
    /// @throws TlsException if there is no such key
    static PrivateKey read(Path file, byte[] pem, PublicKey publicKey) {
        var match = KEY.matcher(new String(pem, StandardCharsets.US_ASCII));
        if (!match.find()) {
            throw new TlsException(file + " contains no private key in PEM format");
        }
        if (match.group(1).equals("ENCRYPTED ") || match.group(2).contains("ENCRYPTED")) {
            throw new TlsException(
                    file
                            + " is encrypted: decrypt it with 'openssl pkey', and restrict its"
                            + " permissions");
        }
        try {
            var der = Base64.getMimeDecoder().decode(match.group(2));
            var pkcs8 = match.group(1).isEmpty() ? der : toPkcs8(der, publicKey);
            var key =
                    KeyFactory.getInstance(publicKey.getAlgorithm())
                            .generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
            if (isPair(key, publicKey)) {
                return key;
            }
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            // The cause is dropped, because its message may quote the key.
            throw mismatch(file);
        }
        throw mismatch(file);
    }

    private static TlsException mismatch(Path file) {
        return new TlsException(
                file
                        + " is not the key of the certificate in "
                        + TlsMaterial.CERTIFICATE_FILE
                        + ": replace both files together");
    }

    private static boolean isPair(PrivateKey key, PublicKey publicKey)
            throws GeneralSecurityException {
        var signature =
                Signature.getInstance(
                        switch (publicKey.getAlgorithm()) {
                            case "EC" -> "SHA256withECDSA";
                            case "RSA" -> "SHA256withRSA";
                            default -> publicKey.getAlgorithm();
                        });
        signature.initSign(key);
        signature.update(publicKey.getEncoded());
        var signed = signature.sign();
        signature.initVerify(publicKey);
        signature.update(publicKey.getEncoded());
        return signature.verify(signed);
    }

    /// Wraps a key in a `PrivateKeyInfo` (RFC 5208), with the algorithm identifier that is the
    /// first element of the public key's `SubjectPublicKeyInfo`.
    private static byte[] toPkcs8(byte[] key, PublicKey publicKey) {
        var info = publicKey.getEncoded();
        int start = 2 + ((info[1] & LONG_LENGTH) == 0 ? 0 : info[1] & 0x7f);
        var body = new ByteArrayOutputStream();
        body.writeBytes(element(INTEGER, new byte[] {0}));
        body.write(info, start, 2 + info[start + 1]);
        body.writeBytes(element(OCTET_STRING, key));
        return element(SEQUENCE, body.toByteArray());
    }

    /// Encodes a DER element of less than 64 KiB.
    private static byte[] element(int tag, byte[] content) {
        var out = new ByteArrayOutputStream();
        out.write(tag);
        if (content.length > 0xff) {
            out.write(LONG_LENGTH | 2);
            out.write(content.length >> 8);
        } else if (content.length >= LONG_LENGTH) {
            out.write(LONG_LENGTH | 1);
        }
        out.write(content.length);
        out.writeBytes(content);
        return out.toByteArray();
    }
}
