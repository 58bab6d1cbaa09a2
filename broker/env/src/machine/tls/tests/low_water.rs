//! Reads that know how much is still to come.

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use super::*;

async fn pair() -> (TcpStream, TcpStream) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let near = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
    near.set_nodelay(true).unwrap();
    (near, listener.accept().await.unwrap().0)
}

/// The network delivers pieces that end within records. The reader must never wait for more than is sent.
#[test]
fn a_request_that_trickles_in_takes_few_reads_and_is_complete() {
    check(|_| async {
        let tls = Pem::new().tls(MUTUAL);
        let (client, inlet) = pair().await;
        let (outlet, server) = pair().await;
        let (mut from_client, mut to_client) = inlet.into_split();
        let (mut from_server, mut to_server) = outlet.into_split();
        tokio::spawn(async move { tokio::io::copy(&mut from_server, &mut to_client).await });
        tokio::spawn(async move {
            let mut piece = [0; 1009];
            while let Ok(count @ 1..) = from_client.read(&mut piece).await {
                to_server.write_all(&piece[..count]).await.unwrap();
                // This sleep makes the line slow; it waits for nothing.
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
        });

        let (mut reader, _writer) = tls.accept(server).unwrap();
        let (client, accepted) = futures::join!(tls.wrap("localhost", client), reader.handshake());
        let mut client = accepted.and(client).unwrap();

        // A sender that pauses is read anyway.
        let mut first = BytesMut::with_capacity(10);
        reader.expect_bytes(40_000);
        assert_eq!(futures::try_join!(reader.read(&mut first), client.write(&[1])).unwrap(), (1, 1));

        let crate::machine::tls::Reading::Open(open) = &mut reader.0 else { panic!("{reader:?}") };
        open.wait_max = Duration::from_secs(3600);
        for (size, record_size) in
            [(100_000, 1000), (1, 1), (60_000, 16_384), (16_000, 16_000), (70_001, 12_000), (9, 9)]
        {
            let sent = vec![7; size];
            let mut received = BytesMut::with_capacity(size);
            let mut read_count = 0;
            let sending = async {
                for record in sent.chunks(record_size) {
                    client.write_all(record).await.unwrap();
                    client.flush().await.unwrap();
                }
            };

            let receiving = async {
                while received.len() < size {
                    reader.expect_bytes(size - received.len());
                    assert!(reader.read(&mut received).await.unwrap() > 0);
                    read_count += 1;
                }
            };
            futures::join!(sending, receiving);
            assert!(received == sent, "the {size} bytes differ");
            if crate::machine::platform::current().accelerations().is_some() {
                assert!(read_count < 50, "{read_count} reads for {size} bytes");
            }
        }

        client.shutdown().await.unwrap();
        reader.expect_bytes(40_000);
        assert_eq!(reader.read(&mut BytesMut::with_capacity(1)).await.unwrap(), 0);
    });
}
