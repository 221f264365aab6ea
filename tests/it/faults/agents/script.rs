//! The faults of one run, and the result that they must have.

use plumbline_test_support::faults::gate::{Side, Wanted};
use rand::RngExt as _;
use rand::rngs::StdRng;

use crate::faults::points::SLOW_STATE_READ;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fault {
    /// A sync response with a ticket is lost.
    LoseResponse,
    /// The same, and the agent stays dead until the ticket has expired.
    KillAgentBeforeLaunch,
    /// A later sync gets the response with the ticket again.
    RepeatResponse,
    KillAgent,
    /// The link is cut until the agent and the executor have each failed a request.
    Cut,
    KillExecutor,
    /// Both are killed, and the agent restarts at once.
    RebootHost,
    /// Both are killed, and an admin confirms that after three leases.
    LoseHost,
    /// The link is cut for three leases.
    LongCut,
    /// After a long cut, an admin confirms a stop although the executor still runs.
    MistakenConfirmation,
}

const AT_LAUNCH: [Fault; 2] = [Fault::LoseResponse, Fault::KillAgentBeforeLaunch];
const TRANSIENT: [Fault; 3] = [Fault::RepeatResponse, Fault::KillAgent, Fault::Cut];
/// These can end the attempt, so no fault follows them in a phase.
const FINAL: [Fault; 5] =
    [Fault::KillExecutor, Fault::RebootHost, Fault::LoseHost, Fault::LongCut, Fault::MistakenConfirmation];

impl Fault {
    pub fn all() -> impl Iterator<Item = Self> {
        AT_LAUNCH.into_iter().chain(TRANSIENT).chain(FINAL)
    }

    pub fn is_kill_or_cut(self) -> bool {
        !matches!(self, Self::LoseResponse | Self::RepeatResponse)
    }

    pub fn kills_executor(self) -> bool {
        matches!(self, Self::KillExecutor | Self::RebootHost | Self::LoseHost)
    }
}

const fn request(method: &'static str, path_end: &'static str) -> Wanted {
    Wanted { method, path_end, step_status: None, side: Side::Before }
}

const TRADE: Wanted = request("POST", "/trade");
pub const BEGIN: Wanted = request("POST", "/apply/begin");
/// Terraform has created the resource, and has not yet written its final state.
pub const APPLYING: Wanted = SLOW_STATE_READ;
pub const WRITE: Wanted = request("PUT", "/state");
const COMPLETE: Wanted = request("POST", "/apply/complete");
/// In the order in which an attempt sends them.
const PLAN: [Wanted; 3] = [TRADE, SLOW_STATE_READ, request("POST", "/plan/result")];
const APPLY: [Wanted; 6] = [TRADE, BEGIN, APPLYING, WRITE, request("POST", "/state/unlock"), COMPLETE];

#[derive(Debug, Default)]
pub struct Script {
    pub plan: Phase,
    pub apply: Phase,
}

#[derive(Debug, Default)]
pub struct Phase {
    pub at_launch: Option<Fault>,
    /// Each fault is injected while its request is held.
    pub strikes: Vec<(Wanted, Fault)>,
}

impl Script {
    pub fn draw(random: &mut StdRng) -> Self {
        Self { plan: Phase::draw(random, &PLAN, 0.3), apply: Phase::draw(random, &APPLY, 0.9) }
    }

    /// Whether Terraform is killed while the new resource is only in its memory.
    pub fn kills_before_write(&self) -> bool {
        self.apply
            .strikes
            .iter()
            .any(|(point, fault)| point.path_end == APPLYING.path_end && fault.kills_executor())
    }

    /// Whether the run must fail as lost. Every other run must be applied.
    pub fn loses_apply(&self) -> bool {
        self.apply.strikes.last().is_some_and(|(point, fault)| {
            let is_at = |other: Wanted, side: Side| point.path_end == other.path_end && point.side == side;
            let is_safe = point.path_end == TRADE.path_end
                || is_at(BEGIN, Side::Before)
                || is_at(COMPLETE, Side::After);
            !is_safe && (fault.kills_executor() || *fault == Fault::MistakenConfirmation)
        })
    }
}

impl Phase {
    fn draw(random: &mut StdRng, points: &[Wanted], chance_of_final: f64) -> Self {
        let at_launch = random.random_bool(0.3).then(|| pick(random, &AT_LAUNCH));
        let last = random.random_bool(chance_of_final).then(|| random.random_range(0..points.len()));
        let mut strikes = Vec::new();
        for (at, point) in points.iter().enumerate() {
            let point = Wanted { side: pick(random, &[Side::Before, Side::After]), ..*point };
            if last == Some(at) {
                strikes.push((point, pick(random, &FINAL)));
                break;
            }
            if random.random_bool(0.5) {
                strikes.push((point, pick(random, &TRANSIENT)));
            }
        }
        Self { at_launch, strikes }
    }
}

fn pick<T: Copy>(random: &mut StdRng, choices: &[T]) -> T {
    choices[random.random_range(0..choices.len())]
}
