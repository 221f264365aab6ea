-- The default of the setting prices.download_aws. An installation that is already in use calls no new host until it opts in.
ALTER TABLE installation ADD COLUMN default_download_aws_prices boolean NOT NULL DEFAULT true;
UPDATE installation SET default_download_aws_prices = false WHERE EXISTS (SELECT FROM business_units);

-- The prices of one offer in one region. A row without prices is a request for them.
CREATE TABLE aws_prices (
    id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
    region text NOT NULL,
    offer text NOT NULL,
    published_on date,
    prices jsonb,
    -- Of the last download. The prices stay as they were.
    error text,
    -- Whether AWS lists the offer in this region.
    is_listed boolean NOT NULL DEFAULT true,
    due_at timestamptz NOT NULL DEFAULT plumbline_now(),
    UNIQUE (region, offer),
    CHECK ((published_on IS NULL) = (prices IS NULL))
);
