//! A connection that sends arbitrary bytes, and reads only when it is told to.

use bytes::{Buf, Bytes, BytesMut};
use env::{Conn, ConnReader, ConnWriter, Env, Net, Part};
use sim::SimEnv;
use wire::{Chunk, Request};

type SimConn = env::ConnOf<SimEnv>;

pub(crate) struct Socket {
    reader: <SimConn as Conn<env::FileOf<SimEnv>>>::Reader,
    writer: <SimConn as Conn<env::FileOf<SimEnv>>>::Writer,
}

impl Socket {
    pub(crate) async fn connect(env: &SimEnv, host: &str, port: u16) -> Self {
        let (reader, writer) = env.net().connect(host, port).await.unwrap().split();
        Self { reader, writer }
    }

    /// `None` if the broker has closed the connection.
    pub(crate) async fn send(&mut self, bytes: impl Into<Bytes>) -> Option<()> {
        self.writer.write(vec![Part::Bytes(bytes.into())]).await.ok()
    }

    /// The next frame; `None` if the broker closes the connection instead.
    pub(crate) async fn exchange(&mut self, bytes: Vec<u8>) -> Option<Bytes> {
        self.send(bytes).await?;
        let mut buffer = BytesMut::new();
        while buffer.len() < 4 || buffer.len() < 4 + (&buffer[..]).get_u32() as usize {
            buffer.reserve(1 << 16);
            self.reader.read(&mut buffer).await.ok().filter(|count| *count > 0)?;
        }
        Some(buffer.freeze().slice(4..))
    }

    /// Reads the only outstanding response without keeping it.
    pub(crate) async fn skip_response(&mut self) -> Option<()> {
        let mut buffer = BytesMut::with_capacity(1 << 16);
        let mut left = None;
        while left != Some(0) {
            self.reader.read(&mut buffer).await.ok().filter(|count| *count > 0)?;
            left = left.or_else(|| (buffer.len() >= 4).then(|| 4 + (&buffer[..]).get_u32() as usize));
            if let Some(left) = &mut left {
                *left -= buffer.len();
                buffer.clear();
            }
        }
        Some(())
    }

    pub(crate) async fn request<R: Request>(&mut self, request: &R, version: i16) -> Option<R::Response> {
        let response = self.exchange(frame_of(request, version)).await?;
        Some(wire::frame::decode_response::<R>(response, version).unwrap().1)
    }
}

pub(crate) fn frame_of<R: Request>(request: &R, version: i16) -> Vec<u8> {
    let chunks = wire::frame::encode_request(version, 0, None, request).unwrap();
    chunks
        .into_iter()
        .flat_map(|chunk| if let Chunk::Bytes(bytes) = chunk { bytes } else { panic!() })
        .collect()
}
