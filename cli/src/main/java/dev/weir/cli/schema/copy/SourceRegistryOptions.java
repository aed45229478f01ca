// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema.copy;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.cli.argument.SmallFiles;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.client.tls.ReloadingTls;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Base64;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;

/// The options for connecting to the registry from which schemas are imported.
public final class SourceRegistryOptions {
    @Option(
            names = "--registry-credentials",
            paramLabel = "FILE",
            description = "A file with USER:PASSWORD or a bearer token for the source registry.")
    private @Nullable Path credentialsFile;

    @Option(
            names = "--registry-tls-dir",
            paramLabel = "DIR",
            description =
                    "A directory with the source registry's ca.crt and, for a client certificate,"
                            + " tls.crt and tls.key.")
    private @Nullable Path tlsDirectory;

    /// Returns the registry at a URL, without contacting it.
    ///
    /// @throws CommandFailedException if the URL or the credentials are malformed
    public SourceRegistry open(String url) throws IOException, GeneralSecurityException {
        if (!isValid(url)) {
            // The URL is not quoted, because it may contain a password.
            throw new CommandFailedException(
                    "the registry's URL is invalid: use http(s)://HOST[:PORT][/PATH], and"
                            + " --registry-credentials for a password");
        }
        return new SourceRegistry(new RegistryHttpClient(url, authorization(), tls()));
    }

    private static boolean isValid(String url) {
        try {
            return url.matches("https?://[^@?#,]+") && new URI(url).getAuthority() != null;
        } catch (URISyntaxException _) {
            return false;
        }
    }

    private String authorization() throws IOException {
        if (credentialsFile == null) {
            return "";
        }
        var text = new String(SmallFiles.read(credentialsFile), UTF_8);
        var lines = text.lines().filter(line -> !line.isBlank()).toList();
        if (lines.size() != 1) {
            throw new CommandFailedException(
                    credentialsFile + " must have one line, with USER:PASSWORD or a token");
        }
        var line = lines.getFirst();
        return line.contains(":")
                ? "Basic " + Base64.getEncoder().encodeToString(line.getBytes(UTF_8))
                : "Bearer " + line;
    }

    private @Nullable SSLSocketFactory tls() throws GeneralSecurityException {
        if (tlsDirectory == null) {
            return null;
        }
        var files = new ReloadingTls(tlsDirectory, _ -> {});
        var context = SSLContext.getInstance("TLS");
        context.init(
                new KeyManager[] {files.keyManager()},
                new TrustManager[] {files.trustManager()},
                null);
        return context.getSocketFactory();
    }
}
