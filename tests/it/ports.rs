//! Loopback ports that no other test can take.

use std::net::Ipv4Addr;

use plumbline_test_support::ports::reserved_port;

#[test]
fn a_reserved_port_refuses_connections_until_a_server_listens_on_it() {
    let address = (Ipv4Addr::LOCALHOST, reserved_port());
    assert!(std::net::TcpStream::connect(address).is_err());
    let _server = std::net::TcpListener::bind(address).unwrap();
    assert!(std::net::TcpStream::connect(address).is_ok());
}
