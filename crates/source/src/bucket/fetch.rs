//! Fetching all objects of a bucket.

use std::collections::BTreeSet;
use std::io;
use std::sync::Mutex;

use ecow::eco_format;
use flate2::Compression;
use flate2::write::GzEncoder;
use object_store::aws::{AmazonS3, AmazonS3Builder};
use object_store::list::{PaginatedListOptions, PaginatedListStore};
use object_store::path::Path;
use object_store::{ObjectStoreExt, RetryConfig};

use super::service::{Service, block_on};
use super::{Bucket, region};
use crate::auth::{Keys, Login};
use crate::cache::Facts;
use crate::fetch::{Fetched, Fetcher};
use crate::url::Url;
use crate::{Error, lock};

/// The maximum object size in bytes. Larger objects are unlikely to be manifests and are
/// skipped.
const MAX_OBJECT: u64 = 64 << 20;
/// The maximum total size in bytes.
const MAX_ALL: u64 = 512 << 20;
/// The maximum number of objects.
const MAX_OBJECTS: usize = 100_000;
/// The number of concurrent downloads. The client's per-host limit also applies.
const PARALLEL: usize = 6;

type Builder = tar::Builder<GzEncoder<Vec<u8>>>;

/// A bucket that is being read.
struct Reader<'a> {
    bucket: &'a Bucket,
    store: AmazonS3,
    service: Service,
}

impl Fetcher {
    pub(super) fn fetch_bucket(&self, bucket: &Bucket, server: &Url) -> Result<Fetched, Error> {
        let initial = region::initial(bucket);
        let mut reader = self.reader(bucket, server, initial)?;
        let mut objects = reader.list();
        let reported = lock(&reader.service.reported_region).take();
        if let Some(region) = reported
            && region != initial
            && bucket.region.is_empty()
        {
            reader = self.reader(bucket, server, &region)?;
            objects = reader.list();
        }
        let bytes = reader.pack(&objects?)?;
        Ok(Fetched {
            bytes,
            facts: Facts::new(),
        })
    }

    fn reader<'a>(
        &self,
        bucket: &'a Bucket,
        server: &Url,
        region: &str,
    ) -> Result<Reader<'a>, Error> {
        let access = self.credentials.access(&bucket.address());
        let secret_keys = access.login.as_ref().and_then(|login| {
            let (name, secret) = login.pair()?;
            Some(Keys {
                access: name.into(),
                secret: secret.into(),
                session: None,
                whence: login.whence.clone(),
            })
        });
        let keys = secret_keys.or_else(|| self.credentials.keys_for_bucket(server));
        let service = Service {
            client: self.client.clone(),
            tls: access.tls,
            proxy: access.proxy,
            limit: MAX_OBJECT,
            at: bucket.address(),
            login: keys.as_ref().map(|keys| {
                let (access, secret) = (&keys.access, &keys.secret);
                Login::basic(access, secret, keys.whence.clone())
            }),
            failure: Default::default(),
            reported_region: Default::default(),
        };
        let mut builder = AmazonS3Builder::new()
            .with_endpoint(region::bucket_url(bucket, server, region))
            // The endpoint already includes the bucket's name.
            .with_virtual_hosted_style_request(true)
            .with_bucket_name(bucket.name.as_str())
            .with_region(region)
            .with_allow_http(bucket.insecure)
            // Our HTTP client already retries.
            .with_retry(RetryConfig {
                max_retries: 0,
                ..RetryConfig::default()
            })
            .with_http_connector(service.clone());
        builder = match &keys {
            Some(keys) => builder
                .with_access_key_id(keys.access.as_str())
                .with_secret_access_key(keys.secret.as_str()),
            None => builder.with_skip_signature(true),
        };
        if let Some(session) = keys.as_ref().and_then(|keys| keys.session.as_ref()) {
            builder = builder.with_token(session.as_str());
        }
        let store = builder.build();
        Ok(Reader {
            store: store.map_err(|error| Error::answer(bucket.address(), error))?,
            bucket,
            service,
        })
    }
}

impl Reader<'_> {
    /// Lists the objects to download with their sizes, sorted by key.
    fn list(&self) -> Result<Vec<(Path, u64)>, Error> {
        let prefix = Some(self.bucket.prefix.as_str()).filter(|prefix| !prefix.is_empty());
        let mut objects = Vec::new();
        let mut token = None;
        loop {
            let options = PaginatedListOptions {
                page_token: token.take(),
                ..PaginatedListOptions::default()
            };
            let page = block_on(self.store.list_paginated(prefix, options));
            let page = page.map_err(|error| self.failure(&error))?;
            let found = page.result.objects.into_iter();
            objects.extend(found.map(|object| (object.location, object.size)));
            if objects.len() > MAX_OBJECTS {
                let why = eco_format!("the bucket has more than {MAX_OBJECTS} objects");
                return Err(Error::answer(self.bucket.address(), why));
            }
            token = page.page_token;
            if token.is_none() {
                break;
            }
        }
        objects.retain(|(_, size)| *size <= MAX_OBJECT);
        objects.sort();
        objects.dedup();
        let objects = without_directories(objects);
        let total = objects
            .iter()
            .fold(0u64, |total, (_, size)| total.saturating_add(*size));
        match total > MAX_ALL {
            true => Err(self.too_large()),
            false => Ok(objects),
        }
    }

    /// Downloads the objects into a gzipped tar archive, in order.
    fn pack(&self, objects: &[(Path, u64)]) -> Result<Vec<u8>, Error> {
        let failed = |error: io::Error| Error::answer(self.bucket.address(), error);
        let mut archive = Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
        let mut total = 0u64;
        for batch in objects.chunks(PARALLEL) {
            for (path, bytes) in batch.iter().map(|(path, _)| path).zip(self.get(batch)?) {
                // The object was deleted after it was listed.
                let Some(bytes) = bytes else { continue };
                total = total.saturating_add(bytes.len() as u64);
                // The sizes in the listing cannot be trusted.
                if total > MAX_ALL {
                    return Err(self.too_large());
                }
                append(&mut archive, path.as_ref(), &bytes).map_err(failed)?;
            }
        }
        let packed = archive.into_inner().and_then(GzEncoder::finish);
        packed.map_err(failed)
    }

    /// Downloads a batch of objects concurrently and returns them in order.
    fn get(&self, batch: &[(Path, u64)]) -> Result<Vec<Option<Vec<u8>>>, Error> {
        let fetched: Vec<Mutex<Option<Vec<u8>>>> = batch.iter().map(|_| Mutex::default()).collect();
        let results: Vec<Result<(), Error>> = std::thread::scope(|scope| {
            let threads = batch.iter().zip(&fetched).map(|((path, _), slot)| {
                scope.spawn(move || {
                    *lock(slot) = self.object(path)?;
                    Ok(())
                })
            });
            let threads: Vec<_> = threads.collect();
            let joined = threads.into_iter().map(|thread| match thread.join() {
                Ok(result) => result,
                Err(_) => Err(Error::answer(
                    self.bucket.address(),
                    "a download thread panicked",
                )),
            });
            joined.collect()
        });
        results.into_iter().collect::<Result<Vec<()>, Error>>()?;
        Ok(fetched.into_iter().map(|slot| lock(&slot).take()).collect())
    }

    fn object(&self, path: &Path) -> Result<Option<Vec<u8>>, Error> {
        let fetched = block_on(async { self.store.get(path).await?.bytes().await });
        match fetched {
            Ok(bytes) => Ok(Some(bytes.to_vec())),
            Err(object_store::Error::NotFound { .. }) => Ok(None),
            Err(error) => Err(self.failure(&error)),
        }
    }

    fn too_large(&self) -> Error {
        Error::TooLarge {
            at: self.bucket.address(),
            limit: MAX_ALL,
        }
    }

    /// Returns the HTTP client's last error, or else converts the library's.
    fn failure(&self, error: &object_store::Error) -> Error {
        if let Some(error) = lock(&self.service.failure).take() {
            return error;
        }
        // The message includes the untrusted response body.
        let text: String = error
            .to_string()
            .chars()
            .filter(|c| !c.is_control())
            .collect();
        let short = text.char_indices().nth(200);
        let short = short.map_or(text.len(), |(at, _)| at);
        let text = text.get(..short).unwrap_or_default();
        Error::answer(self.bucket.address(), text)
    }
}

/// Removes the empty objects that some tools create as directory markers.
fn without_directories(objects: Vec<(Path, u64)>) -> Vec<(Path, u64)> {
    let directories: BTreeSet<String> = objects
        .iter()
        .filter_map(|(path, _)| Some(path.as_ref().rsplit_once('/')?.0.to_owned()))
        .collect();
    let mut objects = objects;
    objects.retain(|(path, size)| *size > 0 || !directories.contains(path.as_ref()));
    objects
}

fn append(archive: &mut Builder, path: &str, bytes: &[u8]) -> io::Result<()> {
    let mut header = tar::Header::new_gnu();
    header.set_size(bytes.len() as u64);
    header.set_mode(0o644);
    archive.append_data(&mut header, path, bytes)
}
