import java.io.*;
import java.net.Socket;
import java.nio.ByteBuffer;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.ResponseHeader;
import org.apache.kafka.common.utils.Utils;

/** A blocking connection to a broker, with one request in flight. */
final class Connection implements Closeable {
    private final Socket socket;
    private final DataInputStream input;
    private final DataOutputStream output;
    private int correlationId;

    /** Waits for a first response, so that connecting many members in a row cannot overflow the listener's backlog. */
    Connection(String address) throws IOException {
        socket = new Socket(Utils.getHost(address), Utils.getPort(address));
        socket.setTcpNoDelay(true);
        socket.setSoTimeout((int) BenchmarkClients.LIMIT.toMillis());
        input = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
        output = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
        call(new ApiVersionsRequestData(), 2, new ApiVersionsResponseData());
    }

    /** Sends `request`, and reads the broker's response into `response`. */
    <T extends ApiMessage> T call(ApiMessage request, int version, T response) throws IOException {
        RequestHeader header = new RequestHeader(ApiKeys.forId(request.apiKey()), (short) version, "bench", correlationId++);
        byte[] sent = Utils.toArray(RequestUtils.serialize(header.data(), header.headerVersion(), request, header.apiVersion()));
        output.writeInt(sent.length);
        output.write(sent);
        output.flush();
        ByteBuffer received = ByteBuffer.allocate(input.readInt());
        input.readFully(received.array());
        ResponseHeader.parse(received, header.apiKey().responseHeaderVersion(header.apiVersion()));
        response.read(new ByteBufferAccessor(received), header.apiVersion());
        return response;
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
