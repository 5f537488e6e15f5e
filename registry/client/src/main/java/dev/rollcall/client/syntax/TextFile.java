package dev.rollcall.client.syntax;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/**
 * Reads files as people save them: in UTF-8 or UTF-16, with or without a byte order mark, and with any line ends. A file is read
 * completely or not at all. The messages of exceptions are meant for the operator.
 */
public final class TextFile {
    /** Limit of text files in MiB, to protect the heap. */
    public static final int MAX_MIB = 1;

    private static final String MARK = "\uFEFF";
    private static final String BEGIN = "-----BEGIN ";
    private static final String END = "-----END ";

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

    /** Decodes the content of a text file. The lines of the result end with a line feed. */
    public static String decode(Path file, byte[] content) throws IOException {
        Charset charset = charset(content);
        CharBuffer decoded = CharBuffer.allocate(content.length);
        boolean invalid = charset.newDecoder()
                .decode(ByteBuffer.wrap(content), decoded, true)
                .isError();
        String text = decoded.flip().toString().replace("\r\n", "\n").replace('\r', '\n');
        int nul = text.indexOf('\0');
        if (invalid || nul >= 0) {
            String valid = nul < 0 ? text : text.substring(0, nul);
            long line = 1 + valid.chars().filter(c -> c == '\n').count();
            throw new IOException(file + " is not " + charset + " text in line " + line + ": save it as UTF-8");
        }
        // Files that were concatenated have further marks.
        return (text.startsWith(MARK) ? text.substring(1) : text).replace("\n" + MARK, "\n");
    }

    /** UTF-16 begins with a byte order mark, or with a character of Latin-1, one of whose bytes is zero. */
    private static Charset charset(byte[] content) {
        int first = content.length < 2 ? 1 : content[0] & 0xff;
        int second = content.length < 2 ? 1 : content[1] & 0xff;
        if (first == 0 || (first == 0xfe && second == 0xff)) {
            return StandardCharsets.UTF_16BE;
        }
        return second == 0 || (first == 0xff && second == 0xfe) ? StandardCharsets.UTF_16LE : StandardCharsets.UTF_8;
    }

    /**
     * Converts PEM to ASCII without indentation. Bundles are often concatenated from files in different encodings, or from files
     * without a final line end. Content that is not PEM, such as DER, is returned unchanged.
     *
     * @throws IOException if the first or last line of a block is missing
     */
    public static byte[] pem(byte[] content) throws IOException {
        StringBuilder ascii = new StringBuilder(content.length);
        for (byte each : content) {
            if (each > 0) { // neither a byte order mark, nor the upper half of a character in UTF-16
                ascii.append((char) each);
            }
        }
        if (ascii.indexOf(BEGIN) < 0) {
            return content;
        }
        String[] lines =
                ascii.toString().replace("-----" + BEGIN, "-----\n" + BEGIN).split("\\R", -1);
        String open = null;
        for (int i = 0; i < lines.length; i++) {
            String line = lines[i].strip();
            lines[i] = line;
            if (line.startsWith(END) && open == null) {
                throw new IOException("the BEGIN line for " + line + " in line " + (i + 1) + " is missing or damaged");
            } else if (line.startsWith(END)) {
                open = null;
            } else if (line.startsWith(BEGIN) && open == null) {
                open = line;
            } else if (line.startsWith(BEGIN)) {
                break;
            }
        }
        if (open != null) {
            // The rest of a damaged line can be part of a key.
            String type = open.substring(BEGIN.length()).split("[^A-Z0-9 ]", 2)[0];
            throw new IOException("it is incomplete: the line " + END + type + "----- is missing");
        }
        return String.join("\n", lines).getBytes(StandardCharsets.US_ASCII);
    }

    /** Removes what an env file from Windows leaves in variables: a byte order mark, and carriage returns. */
    public static Map<String, String> variables(Map<String, String> environment) {
        Map<String, String> clean = new HashMap<>();
        environment.forEach((name, value) -> {
            if (name.startsWith(MARK)) {
                clean.putIfAbsent(name.substring(1), withoutReturn(value));
            } else {
                clean.put(name, withoutReturn(value));
            }
        });
        return clean;
    }

    /** Removes the carriage return from the end of a value that was a line in a file from Windows. */
    public static String withoutReturn(String value) {
        return value.endsWith("\r") ? value.substring(0, value.length() - 1) : value;
    }
}
