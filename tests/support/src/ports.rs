//! Loopback ports that no other test can take.

use std::net::Ipv4Addr;

/// A port for a server that cannot pick its own, or for a connection that must be refused.
///
/// The socket stays bound, without listening, until the process ends. The kernel then never assigns the port to
/// another socket, while a server that sets `SO_REUSEADDR` can still listen on it.
pub fn reserved_port() -> u16 {
    let socket = tokio::net::TcpSocket::new_v4().unwrap();
    socket.set_reuseaddr(true).unwrap();
    socket.bind((Ipv4Addr::LOCALHOST, 0).into()).unwrap();
    Box::leak(Box::new(socket)).local_addr().unwrap().port()
}
