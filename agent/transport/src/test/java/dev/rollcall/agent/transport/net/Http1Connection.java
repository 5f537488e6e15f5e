package dev.rollcall.agent.transport.net;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.SocketFactory;

/** A client that sends any text, and returns HTTP/1.1 responses byte for byte, but without their date. */
public final class Http1Connection implements AutoCloseable {
    private static final Pattern DATE = Pattern.compile("\r\ndate: \\w{3}, \\d\\d \\w{3} \\d{4} [\\d:]{8} GMT");
    private static final Pattern LENGTH = Pattern.compile("(?i)\r\ncontent-length: (\\d+)\r\n");

    private final Socket socket;
    private final InputStream input;
    private boolean hadDate;

    public Http1Connection(SocketFactory sockets, int port) throws IOException {
        this(sockets.createSocket(InetAddress.getLoopbackAddress(), port));
    }

    public Http1Connection(Socket socket) throws IOException {
        this.socket = socket;
        socket.setSoTimeout(30_000);
        socket.setTcpNoDelay(true);
        input = new BufferedInputStream(socket.getInputStream());
    }

    /** Returns a GET request with a {@code Host} header and these further ones. */
    public static String get(String uri, String... headers) {
        StringBuilder request = new StringBuilder("GET " + uri + " HTTP/1.1\r\nHost: localhost\r\n");
        for (String header : headers) {
            request.append(header).append("\r\n");
        }
        return request + "\r\n";
    }

    public void send(String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    /** Returns the next response up to its empty line, or up to the end of the connection. */
    public String readHead() throws IOException {
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n", head.length() - 4) < 0) {
            int next = input.read();
            if (next < 0) {
                break;
            }
            head.append((char) next);
        }
        Matcher date = DATE.matcher(head);
        hadDate = date.find();
        return date.replaceFirst("");
    }

    /** Whether the last response had a valid header {@code Date}. */
    public boolean hadDate() {
        return hadDate;
    }

    /** Returns the next response, with its body if that has a length; empty if the connection is closed. */
    public String read() throws IOException {
        String head = readHead();
        Matcher length = LENGTH.matcher(head);
        byte[] body = input.readNBytes(length.find() ? Integer.parseInt(length.group(1)) : 0);
        return head + new String(body, StandardCharsets.ISO_8859_1);
    }

    /** Sends a request and returns its response. */
    public String exchange(String request) throws IOException {
        send(request);
        return request.startsWith("HEAD ") ? readHead() : read();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
