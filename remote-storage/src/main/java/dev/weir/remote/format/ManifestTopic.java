// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.format;

import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/// The settings with which a restore creates a topic that no backup contains.
///
/// @param configs the topic's settings; iterated in the order of their keys
public record ManifestTopic(String name, int partitionCount, Map<String, String> configs) {

    public ManifestTopic {
        configs = Collections.unmodifiableMap(new TreeMap<>(configs));
    }

    /// Returns an upper bound of the encoded size. A `char` takes at most three bytes in UTF-8.
    int maxEncodedBytes() {
        var bytes = 3 * Integer.BYTES + 3 * name.length();
        for (var config : configs.entrySet()) {
            bytes +=
                    2 * Integer.BYTES + 3 * (config.getKey().length() + config.getValue().length());
        }
        return bytes;
    }

    static ManifestTopic readFrom(ByteBuffer in) {
        var name = RemoteFrames.readString(in);
        var partitionCount = in.getInt();
        var configs = new TreeMap<String, String>();
        for (var left = RemoteFrames.readCount(in); left > 0; left--) {
            configs.put(RemoteFrames.readString(in), RemoteFrames.readString(in));
        }
        return new ManifestTopic(name, partitionCount, configs);
    }

    void writeTo(ByteBuffer out) {
        RemoteFrames.writeString(out, name);
        out.putInt(partitionCount).putInt(configs.size());
        for (var config : configs.entrySet()) {
            RemoteFrames.writeString(out, config.getKey());
            RemoteFrames.writeString(out, config.getValue());
        }
    }
}
