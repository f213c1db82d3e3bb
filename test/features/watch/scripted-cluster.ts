/** Feeds the watcher's comparison with answers that a test writes out, as differences from a healthy cluster. */
import { compareSnapshot } from '../../../src/features/watch/compare.ts'
import { type ClusterView, needsConfirmation } from '../../../src/features/watch/freshness.ts'
import type { ClusterSnapshot } from '../../../src/features/watch/snapshot.ts'
import type { WatchState } from '../../../src/features/watch/state.ts'
import type { ManagerStatus, Task } from '../../../src/proxmox/port.ts'

export const t0 = 1_800_000_000
export const names = ['pve1', 'pve2', 'pve3']

type Optional<T> = { [K in keyof T]?: T[K] | undefined }
/** What differs from the answers of a healthy cluster. `manager` may have some of its fields only. */
export type Answers = Optional<Omit<ClusterSnapshot, 'manager'>> & { manager?: Optional<ManagerStatus> | undefined }

/** Polls a cluster of three nodes every two seconds; `guests` of them run on pve2 under HA. */
export function watch(guests = 1) {
  let state: WatchState | undefined
  let view: ClusterView | undefined
  let seconds = 0
  const healthy = () => ({
    at: (t0 + seconds) * 1000,
    watchedMs: seconds * 1000,
    gapMs: 2000,
    ha: [
      { type: 'quorum' as const, node: 'pve1', status: 'OK', quorate: true },
      { type: 'master' as const, node: 'pve1', status: 'pve1 (active, Sun)' },
      { type: 'service' as const, node: 'pve1', status: '', sid: 'vm:100', requestState: 'started' },
    ],
    manager: {
      quorate: true,
      answeredBy: 'pve1',
      master: 'pve1',
      timestamp: t0 + Math.floor(seconds / 10) * 10,
      nodes: Object.fromEntries(names.map((name) => [name, 'online'])),
      services: Object.fromEntries(Array.from({ length: guests }, (_, i) => [`vm:${100 + i}`, service('started')])),
      lrms: Object.fromEntries(names.map((name) => [name, { mode: 'active', state: 'active' }])),
    },
    status: { cluster: { name: 'main', quorate: true }, members: membersOf(() => true) },
  })
  type Healthy = ReturnType<typeof healthy>
  const snapshot = (answers: Answers | ((healthy: Healthy) => Answers)): ClusterSnapshot => {
    const base = healthy()
    const given = typeof answers === 'function' ? answers(base) : answers
    const manager = 'manager' in given && !given.manager ? undefined : { ...base.manager, ...given.manager }
    return { ...base, ...given, manager } as ClusterSnapshot
  }
  const poll = (answers: Answers | ((healthy: Healthy) => Answers) = {}, times = 1) =>
    Array.from({ length: times }, () => {
      seconds += 2
      const compared = compareSnapshot('main', state, snapshot(answers))
      state = compared.state
      view = compared.view
      return compared.events
    }).flat()
  return {
    poll,
    /** Lets time pass without a poll. */
    skip(gapSeconds: number): void {
      seconds += gapSeconds
    },
    isDoubted: (answers: Answers) => needsConfirmation(state, snapshot(answers)),
    readView: () => view,
    readState: () => state,
  }
}

export const service = (state: string, node = 'pve2', target?: string) => ({
  node,
  state,
  running: true,
  ...(target === undefined ? {} : { target }),
})
export const withGuest = (...of: Parameters<typeof service>): Answers => ({
  manager: { services: { 'vm:100': service(...of) } },
})
export const membersOf = (isOnline: (name: string) => boolean) =>
  names.map((name) => ({ name, online: isOnline(name), local: name === 'pve1' }))

export const kinds = (events: { kind: string }[]) => events.map(({ kind }) => kind)
export const task = (more: Partial<Task>): Task => ({
  upid: 'UPID:1',
  node: 'pve2',
  type: 'qmstart',
  id: '100',
  user: 'root@pam',
  starttime: t0,
  endtime: t0 + 50,
  exit: 'OK',
  ...more,
})
