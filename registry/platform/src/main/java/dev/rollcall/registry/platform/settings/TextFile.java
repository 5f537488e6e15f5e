package dev.rollcall.registry.platform.settings;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringWriter;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.yaml.snakeyaml.reader.UnicodeReader;

/** Reads the files of operators, completely or not at all. The messages of exceptions are meant for them. */
public final class TextFile {
    /** Limit of text files in MiB, to protect the heap. */
    public static final int MAX_MIB = 1;

    private TextFile() {}

    /** Reads a file, which may be a pipe. The message of an exception begins with its name. */
    public static byte[] bytes(Path file, int maxMiB) throws IOException {
        byte[] content;
        try (InputStream in = Files.newInputStream(file)) {
            content = in.readNBytes((maxMiB << 20) + 1);
        } catch (NoSuchFileException e) {
            throw new IOException(file + " does not exist", e);
        } catch (AccessDeniedException e) {
            throw new IOException(file + " cannot be read: permission denied", e);
        } catch (IOException e) {
            throw new IOException(file + " cannot be read: " + e.getMessage(), e);
        }
        if (content.length > maxMiB << 20) {
            throw new IOException(file + " is larger than " + maxMiB + " MiB");
        }
        return content;
    }

    /** Reads and {@linkplain #decode(Path, byte[]) decodes} a file. */
    public static String read(Path file, int maxMiB) throws IOException {
        return decode(file, bytes(file, maxMiB));
    }

    /** Decodes UTF-8, or what a byte order mark names. The lines of the result end with a line feed. */
    public static String decode(Path file, byte[] content) throws IOException {
        return decode(file.toString(), content);
    }

    /** @param name begins the message of an exception */
    public static String decode(String name, byte[] content) throws IOException {
        StringWriter decoded = new StringWriter(content.length);
        try {
            new UnicodeReader(new ByteArrayInputStream(content)).transferTo(decoded);
        } catch (CharacterCodingException e) {
            throw notText(name, new String(content, StandardCharsets.UTF_8), '\uFFFD');
        }
        String text = decoded.toString().replace("\r\n", "\n").replace('\r', '\n');
        if (text.indexOf('\0') >= 0) {
            throw notText(name, text, '\0');
        }
        return text;
    }

    private static IOException notText(String name, String text, char wrong) {
        long line = text.substring(0, text.indexOf(wrong) + 1).lines().count();
        return new IOException(name + " is not UTF-8 text in line " + line + ": save it as UTF-8");
    }
}
