// What the operator's page reads at the port admin.

interface Line { level: 'fact' | 'warning' | 'alarm'; text: string }

interface Status {
  role: string; voter: boolean; serving: boolean; halted?: boolean;
  build: { version: string; revision?: string; modified?: boolean };
  applied_index: number; stored_index: number; lag_entries: number;
  durability: string; durability_in_force: string;
  disk_free_bytes?: number; disk_size_bytes?: number;
  feed_session: string; resting: number; connected: number;
}

interface Member {
  id: number; address: string; site?: string; voter: boolean; refuses?: boolean; status?: Status;
}

interface Overview {
  cluster: string; operator: string; replica: number; leader: number; members: Member[];
  verdict: Line; report: Line[]; events: { time_ns: number; text: string }[];
}

interface Sample {
  time: number; orders_per_second?: number; trades_per_second?: number;
  p50_seconds?: number; p99_seconds?: number;
}
type Curve = [name: string, value: (sample: Sample) => number | undefined];

interface Parameter { Key: string; Usage: string; Bool: boolean }
interface Operation { Short: string; Long: string; Parameters?: Parameter[]; Forbidden: boolean }
interface Danger { warning: string; final?: boolean }

/** Fields is an entry or an answer whose keys depend on the operation, as the replica defines it. */
type Fields = Record<string, any>;

/** Action has the parameters that say what it is about, and the values that it may change. */
interface Action { label: string; name: string; fixed?: Fields; present?: Fields }

interface OpenAction {
  path: string; fixed: Fields; danger?: Danger; sent?: Fields;
  previews: boolean; previewed?: boolean; needsYes?: boolean;
}

interface Change {
  action: string; kind: string; name: string; understood?: string; refused?: string;
  settings?: { key: string; from: string; to: string }[];
  next_day?: boolean; orders?: number; reports?: number; keys?: string[]; balances?: Balance[];
}

/** Column of the class "participant" links each name to that participant's ledger. */
type Column<Row> = [title: string, value: (row: Row) => unknown, className?: string];

interface List {
  title: string; path: string; columns: Column<Fields>[];
  rows(answer: Fields): Fields[] | undefined;
  /** key names a row, and never changes. The default is the first column. */
  key?(row: Fields): string;
  /** scope says what the rows are, if the list has only a part of what exists. */
  scope?(rows: number): string;
  /** paged is true if the route takes the parameters limit and after. */
  paged?: boolean;
  actions?: Action[];
  buttons?(row: Fields): Action[];
}
