"""Prints what each client sends first, and answers nothing: `recording_server.py HOST PORT [CERTIFICATE KEY]`."""

import socket
import ssl
import sys

host, port, *files = sys.argv[1:]
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
if files:
    context.load_cert_chain(*files)
server = socket.create_server((host, int(port)))
print("Listening")
while True:
    connection, _ = server.accept()
    connection.settimeout(10)
    try:
        with context.wrap_socket(connection, server_side=True) if files else connection as stream:
            print("Client sent", stream.recv(65536))
    except OSError as error:
        print("Client failed:", error)
