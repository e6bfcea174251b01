"""A web proxy that allows CONNECT to port 443 of two hosts, whose names only it can resolve."""

import base64
import selectors
import socket
import socketserver

HOSTS = {"a.example:443": "10.9.0.1", "b.example:443": "10.9.0.2", "10.9.0.1:443": "10.9.0.1", "10.9.0.2:443": "10.9.0.2"}
LOGIN = b"Basic " + base64.b64encode(b"node:hunter2")


class Tunnel(socketserver.StreamRequestHandler):
    # Unbuffered, so that no byte of the tunnel is read together with the request's head.
    rbufsize = 0

    def handle(self) -> None:
        # The lines of the request up to the empty one. Its second word is the HOST:PORT of CONNECT.
        head = b"".join(iter(lambda: self.rfile.readline().strip(b"\r\n"), b""))
        target = head.split()[1].decode()
        if LOGIN not in head or target not in HOSTS:
            self.wfile.write(b"HTTP/1.1 %d Refused\r\n\r\n" % (403 if LOGIN in head else 407))
            return

        with socket.create_connection((HOSTS[target], 443)) as far, selectors.DefaultSelector() as ends:
            self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
            # Each socket is registered with the opposite one as its data, to which its bytes are copied.
            ends.register(self.connection, selectors.EVENT_READ, far)
            ends.register(far, selectors.EVENT_READ, self.connection)
            while True:
                for end, _ in ends.select():
                    source = far if end.data is self.connection else self.connection
                    if not (data := source.recv(1 << 16)):
                        return
                    end.data.sendall(data)


socketserver.ThreadingTCPServer.allow_reuse_address = True
with socketserver.ThreadingTCPServer(("10.9.0.254", 3128), Tunnel) as server:
    print("listening", flush=True)
    server.serve_forever()
