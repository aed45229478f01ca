// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.client.tls.TlsMaterial;

import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Properties;

/// A directory with everything that a client needs to connect to a secure cluster, as `weir cert
/// user` writes it. It has the files of a [TlsConfig] and, optionally, `client.properties` in UTF-8
/// with these keys:
///
/// | Key | Value |
/// |---|---|
/// | `bootstrap.servers` | A comma-separated list of `HOST:PORT` addresses. |
/// | `user`, `password.file` | A user name, and the file with its password. |
/// | `token.file` | The file with a JWT. |
///
/// Paths are relative to the directory. Immutable.
///
/// The type is not named `Profile`, so that a class with Spring's `@Profile` can import it.
///
/// @param directory the directory
/// @param bootstrapServers the value of `bootstrap.servers`
/// @param credentials the password or token
public record ClientProfile(
        Path directory, Optional<String> bootstrapServers, Optional<Credentials> credentials) {
    /// The environment variable from which the `weir` command takes the directory.
    public static final String VARIABLE = "WEIR_PROFILE";

    /// The name of the file with the settings.
    public static final String SETTINGS_FILE = "client.properties";

    private static final List<String> FILES =
            List.of(TlsMaterial.AUTHORITIES_FILE, TlsMaterial.CERTIFICATE_FILE, SETTINGS_FILE);
    private static final List<String> KEYS =
            List.of("bootstrap.servers", "user", "password.file", "token.file");

    /// Reads the settings of a profile. Its certificates are read when a client is created.
    ///
    /// @throws IllegalArgumentException if the directory is not a profile, or a setting is invalid
    public static ClientProfile read(Path directory) {
        if (!Files.isDirectory(directory) || !Files.isExecutable(directory)) {
            throw new IllegalArgumentException(
                    directory + " is not a directory, or is not accessible to this user");
        }
        if (FILES.stream().map(directory::resolve).noneMatch(Files::exists)) {
            throw new IllegalArgumentException(
                    directory + " is not a profile: it has none of " + String.join(", ", FILES));
        }
        var file = directory.resolve(SETTINGS_FILE);
        var settings = load(file);
        try {
            // An unknown key is not quoted, because it may be a line with only a secret.
            if (!KEYS.containsAll(settings.stringPropertyNames())) {
                throw new IllegalArgumentException(
                        "it has an unknown key; the keys are " + String.join(", ", KEYS));
            }
            var bootstrap = value(settings, "bootstrap.servers");
            var unused = bootstrap.map(ConnectionConfig::of);
            return new ClientProfile(directory, bootstrap, credentials(directory, settings));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(file + ": " + e.getMessage(), e);
        }
    }

    /// Returns the default configuration with this profile's certificates, credentials and
    /// bootstrap servers, or [ConnectionConfig#DEFAULT_BOOTSTRAP_SERVERS] if it names none.
    public ConnectionConfig toConnectionConfig() {
        var config =
                ConnectionConfig.of(
                                bootstrapServers.orElse(ConnectionConfig.DEFAULT_BOOTSTRAP_SERVERS))
                        .withTls(directory);
        return credentials.map(config::withCredentials).orElse(config);
    }

    private static Optional<Credentials> credentials(Path directory, Properties settings) {
        var user = value(settings, "user");
        var passwordFile = value(settings, "password.file").map(directory::resolve);
        var tokenFile = value(settings, "token.file").map(directory::resolve);
        if (user.isPresent() != passwordFile.isPresent()) {
            throw new IllegalArgumentException("set both user and password.file, or neither");
        }
        if (passwordFile.isPresent() && tokenFile.isPresent()) {
            throw new IllegalArgumentException("set either password.file or token.file, not both");
        }
        return passwordFile.isPresent()
                ? Optional.of(Credentials.passwordFile(user.orElseThrow(), passwordFile.get()))
                : tokenFile.map(Credentials::tokenFile);
    }

    private static Optional<String> value(Properties settings, String key) {
        return Optional.of(settings.getProperty(key, "").strip()).filter(text -> !text.isEmpty());
    }

    private static Properties load(Path file) {
        var settings = new Properties();
        try (var reader = Files.newBufferedReader(file)) {
            settings.load(reader);
        } catch (NoSuchFileException ignored) {
            // The file is optional.
        } catch (IOException | IllegalArgumentException e) {
            var cause =
                    switch (e) {
                        case AccessDeniedException ignored -> "permission denied";
                        case CharacterCodingException ignored -> "it is not UTF-8 text";
                        default -> e.getMessage();
                    };
            throw new IllegalArgumentException("cannot read " + file + ": " + cause, e);
        }
        return settings;
    }
}
