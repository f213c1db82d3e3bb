/**
 * Converts the watcher's stored state from format 1, the first layout of Quorum's data.
 *
 * The watcher polls a cluster and reports what differs from its previous poll, so it must remember nodes, guests, HA
 * services and which problems it has already reported. In each `rename` below, the key is the name in format 1 and the
 * value is the current one.
 */
import { z } from 'zod'
import { type Fields, mapValues, parseFields, rename } from './fields.ts'

/** Format 2 could not read the watched time of format 1, and stored null from then on. */
export function upgradeLastPoll(value: unknown): Fields {
  const { steady = 0, ...poll } = parseFields(value)
  return { ...poll, watchedMs: steady }
}

/** Only names have changed. Without this state the watcher would miss what happened during the upgrade. */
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
