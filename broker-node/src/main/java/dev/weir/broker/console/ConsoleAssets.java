// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import org.jspecify.annotations.Nullable;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.Properties;

/// Reads the console's static files from the class path. Weir's own files are in the directory
/// `console`, and third-party files are in the jars of their Maven artifacts. Thread-safe.
final class ConsoleAssets {

    private ConsoleAssets() {}

    /// Returns the content of a file, or null if the console has no such file.
    ///
    /// @param name the file name in the URL; the caller must ensure that it contains no directory
    static byte @Nullable [] read(String name) throws IOException {
        var resource =
                switch (name) {
                    case "preact.js" -> htmDirectory() + "/preact/standalone.module.js";
                    case "uplot.js" -> uplotDirectory() + "/dist/uPlot.iife.min.js";
                    case "uplot.css" -> uplotDirectory() + "/dist/uPlot.min.css";
                    default -> "/console/" + name;
                };
        try (var in = ConsoleAssets.class.getResourceAsStream(resource)) {
            return in == null ? null : in.readAllBytes();
        }
    }

    private static String htmDirectory() throws IOException {
        return "/META-INF/resources/_static/htm/" + version("org.mvnpm", "htm");
    }

    private static String uplotDirectory() throws IOException {
        return "/META-INF/resources/webjars/uplot/" + version("org.webjars.npm", "uplot");
    }

    /// Reads an artifact's version from its jar, so that an update changes only `pom.xml`.
    private static String version(String groupId, String artifactId) throws IOException {
        var resource = "/META-INF/maven/" + groupId + "/" + artifactId + "/pom.properties";
        try (var in = ConsoleAssets.class.getResourceAsStream(resource)) {
            if (in == null) {
                throw new FileNotFoundException(resource + " is not on the class path");
            }
            var properties = new Properties();
            properties.load(in);
            return properties.getProperty("version");
        }
    }
}
