/**
 * Converts the cluster watcher's stored state from format 1, the first layout of Quorum's data.
 *
 * The watcher polls a cluster and reports what has changed since its previous poll, so it stores the nodes, guests and
 * HA services it has seen, and which problems it has already reported. Each `rename` below maps format 1 names to
 * current names.
 */
import { z } from 'zod'
import { type Fields, mapValues, parseFields, rename } from './fields.ts'

/**
 * Converts the record of the last poll. Also resets `watchedMs` to 0 where format 2, which couldn't read format 1's
 * `steady` field, stored `null`.
 */
export function upgradeLastPoll(value: unknown): Fields {
  const { steady = 0, ...poll } = parseFields(value)
  return { ...poll, watchedMs: steady }
}

/** Renames the state's fields. Without this state, the watcher would miss whatever happened during the upgrade. */
export function upgradeWatchState(value: unknown): Fields {
  const state = rename(z.looseObject({ version: z.literal(3) }).parse(value), {
    born: 'earlierEvents',
    steady: 'watchedMs',
    skew: 'clockSkewMs',
    began: 'startedAt',
    name: 'clusterName',
    told: 'eventCounts',
    sight: 'freshness',
  })
  return {
    ...state,
    version: 4,
    freshness: rename(state.freshness, {
      had: 'hasBeenFresh',
      lossTold: 'isLossReported',
      unseenTold: 'isUnseenReported',
    }),
    ha: rename(state.ha, {
      round: 'timestamp',
      backSince: 'outdatedSince',
      deadTold: 'isDeadReported',
      disarmed: 'isDisarmed',
    }),
    nodes: mapValues(state.nodes, upgradeNode),
    services: mapTable(state.services, upgradeService),
    guests: mapTable(state.guests, upgradeGuest),
    storages: mapValues(state.storages, (storage) =>
      rename(storage, { available: 'isAvailable', doubts: 'contradictions', told: 'isLossReported' }),
    ),
    tasks: upgradeTasks(state.tasks),
    votes: rename(state.votes, {
      zeroSince: 'zeroMarginSince',
      zeroTold: 'isZeroMarginReported',
      qdeviceSince: 'qdeviceLostSince',
      qdeviceTold: 'isQdeviceReported',
    }),
    replication: mapValues(state.replication, (job) => rename(job, { failed: 'failCount', told: 'isReported' })),
  }
}

/** Converts each row of a table, which the watcher stores as a list of pages that each map keys to rows. */
function mapTable(value: unknown, convert: (row: unknown) => Fields): Fields {
  const table = z.looseObject({ pages: z.array(z.unknown()) }).parse(value)
  return { ...table, pages: table.pages.map((page) => mapValues(page, convert)) }
}

function upgradeNode(value: unknown): Fields {
  return rename(value, {
    up: 'isOnline',
    met: 'wasOnline',
    lostWithin: 'lostUncertaintyMs',
    fenced: 'isFencingReported',
    lrmSince: 'lrmDeadSince',
    lrmTold: 'isLrmReported',
  })
}

function upgradeService(value: unknown): Fields {
  const service = rename(value, { stuckTold: 'isStuckReported', noTarget: 'noTargetCount', recovering: 'recovery' })
  if (service.recovery) service.recovery = rename(service.recovery, { within: 'uncertaintyMs' })
  return service
}

function upgradeGuest(value: unknown): Fields {
  const guest = rename(value, {
    of: 'serviceSince',
    boot: 'startedAt',
    sure: 'isConfirmed',
    again: 'laterStart',
    stopped: 'stoppedAt',
    touched: 'restartTask',
  })
  if (guest.laterStart) guest.laterStart = rename(guest.laterStart, { boot: 'startedAt' })
  return guest
}

function upgradeTasks(value: unknown): Fields {
  const tasks = rename(value, { seen: 'handled', moving: 'migrating' })
  return { ...tasks, failing: mapValues(tasks.failing, (failure) => rename(failure, { line: 'error' })) }
}
