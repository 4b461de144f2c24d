// What the market's page reads of REST and WebSocket, and what its modules pass to each other.
// Prices, sizes and amounts arrive as decimal texts.

type Side = 'buy' | 'sell';

interface Answer { ok: boolean; status: number; text: string; headers: Headers }
interface Replica { id: number; url: string }
interface Cluster {
  cluster: string; replica: number; replicas: Replica[]; token?: string; operator_url?: string;
}

/** Survivors says what has become of the open orders in a change of leader. */
interface Survivors { before: number; open: number; ended: number; lost: number; unknown?: string }

interface Key { key: string; secret: string; passphrase: string }

interface Progress {
  id: number; problem?: string;
  role?: string; serving?: boolean; applied_index?: number; lag_entries?: number;
  equal_at?: number; differ?: number[];
}

/** Sight is what the page sees of the cluster. An answer is null if none came, undefined at first. */
interface Sight {
  answers: (Progress | null | undefined)[]; feedRuns: boolean;
  demo?: 'runs' | 'ended' | 'unreachable';
}

/** Outage says why no replica takes orders: for the badge, within a sentence, and for the banner. */
interface Outage { badge: string; why: string; text: string }

interface Product {
  id: string; symbol?: string; base_currency: string; quote_currency: string;
  base_increment: string; base_max_size?: string;
  status: string; status_message: string; phase?: string;
}

/** Terms are what the order form says. An order has a size or funds. */
interface Terms {
  side: Side; type: string; size?: string; funds?: string; price?: string; stop_price?: string;
  time_in_force: string; expire_time?: string;
}

/** Order has the exchange's status, or the page's: sending, rejected, unknown, not entered. */
interface Order extends Terms {
  id?: string; client_oid?: string; product_id: string; created_at: string; status: string;
  filled_size: string; executed_value?: string; done_reason?: string; cancel_reason?: string;
}

/** Cancel is a user's cancel of one order. It is pending until the exchange answers. */
interface Cancel { pending?: boolean; refusal?: string }

interface Balance { id: string; currency: string; balance: string; hold: string; available: string }
interface Rates { maker_fee_rate: string; taker_fee_rate: string }

interface Fill {
  trade_id: number; product_id: string; side: Side; size: string; price: string; fee: string;
  created_at: string;
}

/** Booking is a row of the ledger, or a transfer, which has no kind and no balance. */
interface Booking {
  id: string; created_at: string; type: string; kind?: string; currency: string; amount: string;
  balance?: string; details: { reference?: string; product_id?: string };
}

/** Level has its price also as it came, and the total size from the best level up to it. */
interface Level { text: string; price: number; size: number; total: number }
interface NearPrice { text: string; indicative?: boolean; buy?: Level; sell?: Level }
interface Resting { side: Side; price: number; size: number }
interface Offer { price: string; size?: string }

/** Quotes are what an incoming order meets: the other side's levels, the best first. */
interface Quotes { levels: Level[]; live: boolean; inCall: boolean; last: number }

interface Trade {
  id: number; price: string; size: number; time: string; bought: boolean; auction?: boolean;
}
interface Candle {
  time: number; open: number; high: number; low: number; close: number; volume: number;
}

interface CallTimes {
  in_call: boolean; now_ms: number; earliest_end_ms: number; latest_end_ms: number;
}
interface Call {
  key: string; replica: Replica; product: Product; ahead: number; reading?: boolean;
  times?: CallTimes;
}

interface Ranking {
  currency: string; firms: { rank: number; participant: string; value: string }[];
}

interface Snapshot { type: 'snapshot'; bids: string[][]; asks: string[][] }
interface Update { type: 'l2update'; changes: [Side, string, string][] }
interface TradeCancel { type: 'trade_cancel'; trade_id: number; remaining_size: string }
interface Listing { type: 'status'; products: Product[] }

interface Match {
  type: 'match' | 'last_match'; trade_id: number; price: string; size: string; time: string;
  side: Side; auction?: boolean;
}

interface Ticker {
  type: 'ticker'; product_id: string; price: string | null;
  open_24h: string; high_24h: string; low_24h: string; volume_24h: string;
}

interface AuctionState {
  type: 'auction'; phase: string; extensions?: number; open_price?: string; open_size: string;
  imbalance_size: string; imbalance_side?: Side; corridor_low?: string; corridor_high?: string;
}

type Message = { product_id?: string } &
  (Snapshot | Update | TradeCancel | Listing | Match | Ticker | AuctionState);

interface FeedListener {
  begin(replica: Replica, session: string): void;
  message(message: Message): void;
  lost(replica: Replica, why: string): void;
  user(): void;
  refused(why: string): void;
}
