//! Reads lists page by page.

use reqwest::header::HeaderMap;
use reqwest::{Method, StatusCode};
use serde::de::DeserializeOwned;

use super::{Dialect, ForgeError, Http, header};

/// The most pages that are read of one list.
pub(in crate::targets::forges) const PAGES_MAX: usize = 30;

/// The items of consecutive pages.
pub(in crate::targets::forges) struct Pages<T> {
    pub items: Vec<T>,
    /// Whether reading stopped at [`PAGES_MAX`].
    pub is_truncated: bool,
    /// The headers of the first page.
    pub headers: HeaderMap,
}

impl Http {
    /// Every item of a list. A list beyond the page limit is an error, because a decision must not rest on a part of it.
    pub(in crate::targets::forges) async fn all<T: DeserializeOwned + Send>(
        &self,
        path: &str,
    ) -> Result<Vec<T>, ForgeError> {
        self.all_in::<Vec<T>, T>(path).await
    }

    /// Like [`Self::all`], for pages `P` that wrap their items in an object.
    pub(in crate::targets::forges) async fn all_in<P, T>(&self, path: &str) -> Result<Vec<T>, ForgeError>
    where
        P: DeserializeOwned + Into<Vec<T>>,
        T: Send,
    {
        let listing = self.pages::<P, T>(path, 1, &|_| false).await?;
        if listing.is_truncated {
            let list = self.name(path);
            return Err(ForgeError::Refused(format!("the list at {list} has more than {PAGES_MAX} pages")));
        }
        Ok(listing.items)
    }

    /// Reads from page `first` until the list ends, a page ends with an item that `is_enough`, or the limit is reached.
    pub(in crate::targets::forges) async fn pages<P, T>(
        &self,
        path: &str,
        first: usize,
        is_enough: &(dyn Fn(&T) -> bool + Sync),
    ) -> Result<Pages<T>, ForgeError>
    where
        P: DeserializeOwned + Into<Vec<T>>,
        T: Send,
    {
        self.pages_unless::<P, T>(None, path, first, is_enough).await
    }

    /// Like [`Self::pages`], but reads no items if the first page still has this ETag.
    pub(in crate::targets::forges) async fn pages_unless<P, T>(
        &self,
        etag: Option<&str>,
        path: &str,
        first: usize,
        is_enough: &(dyn Fn(&T) -> bool + Sync),
    ) -> Result<Pages<T>, ForgeError>
    where
        P: DeserializeOwned + Into<Vec<T>>,
        T: Send,
    {
        let Dialect { size_parameter, page_size, .. } = self.dialect;
        let separator = if path.contains('?') { '&' } else { '?' };
        let (mut items, mut headers) = (Vec::new(), HeaderMap::new());
        for number in first..first + PAGES_MAX {
            let paged = format!("{path}{separator}{size_parameter}={page_size}&page={number}");
            let etag = etag.filter(|_| number == first);
            let response = self.exchange(&Method::GET, &paged, None, etag).await?;
            if number == first {
                headers.clone_from(&response.headers);
            }
            if etag.is_some() && response.status == StatusCode::NOT_MODIFIED {
                return Ok(Pages { items, is_truncated: false, headers });
            }
            let response = self.accept(&Method::GET, path, None, response)?;
            let page: Vec<T> = self.parse::<P>(path, &response)?.into();
            let is_last = page.last().is_some_and(is_enough)
                || !has_more(&response.headers, page.len(), page_size, items.len() + page.len());
            items.extend(page);
            if is_last {
                return Ok(Pages { items, is_truncated: false, headers });
            }
        }
        Ok(Pages { items, is_truncated: true, headers })
    }
}

/// Whether another page may follow. A short page proves nothing: Gitea's administrator can lower the page size, and
/// GitLab removes hidden items after paging.
fn has_more(headers: &HeaderMap, length: usize, page_size: usize, seen: usize) -> bool {
    let total = header(headers, "x-total-count").and_then(|total| total.parse::<usize>().ok());
    length >= page_size
        || header(headers, "link").is_some_and(|links| links.contains("rel=\"next\""))
        || header(headers, "x-next-page").is_some_and(|next| !next.is_empty())
        || (length > 0 && total.is_some_and(|total| seen < total))
}

#[cfg(test)]
mod tests {
    use reqwest::header::HeaderValue;

    use super::*;

    #[test]
    fn a_short_page_is_the_last_only_if_no_header_announces_more() {
        let after_ten = |name: &'static str, value: &'static str| {
            let mut headers = HeaderMap::new();
            headers.insert(name, HeaderValue::from_static(value));
            has_more(&headers, 10, 50, 10)
        };
        assert!(after_ten("x-total-count", "11") && !after_ten("x-total-count", "10"));
        assert!(after_ten("x-next-page", "2") && !after_ten("x-next-page", ""));
        assert!(after_ten("link", "<x>; rel=\"next\"") && !after_ten("link", "<x>; rel=\"prev\""));
        assert!(has_more(&HeaderMap::new(), 50, 50, 50));
    }
}
