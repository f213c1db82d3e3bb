/** Which nodes a poll asks, and whose answer it believes when they disagree. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { describe, expect, test } from 'vitest'
import { ClusterPoller, compareSnapshotsOfTwoNodes } from '../../../src/features/watch/cluster-poller.ts'
import { answeredBy } from '../../../src/features/watch/snapshot.ts'
import { newState } from '../../../src/features/watch/state.ts'
import { BadReply, CertificateMismatch, CertificateUntrusted, PveError } from '../../../src/proxmox/errors/errors.ts'
import type { CallOptions } from '../../../src/proxmox/http/call-options.ts'
import type { Proxmox } from '../../../src/proxmox/port.ts'

const time = { at: 0, watchedMs: 0, gapMs: 0 }
const answers = {
  quorate: { ...time, status: { cluster: { name: 'lab', quorate: true }, members: [] } },
  'cut off': { ...time, status: { cluster: { name: 'lab', quorate: false }, members: [] } },
  standalone: { ...time, status: { members: [] } },
}

test.each([
  ['cut off', 'quorate', 'second-has-quorum'],
  ['quorate', 'cut off', 'first-has-quorum'],
  ['quorate', 'quorate', 'second-has-quorum'],
  ['cut off', 'cut off', 'neither-has-quorum'],
  ['cut off', 'standalone', 'only-first-is-member'],
  ['standalone', 'cut off', 'only-second-is-member'],
  ['standalone', 'standalone', 'second-has-quorum'],
] as const)('of a node that is %s and a second that is %s: %s', (first, second, expected) => {
  const state = { ...newState(0, 0, 0), clusterName: 'lab' }
  expect(compareSnapshotsOfTwoNodes(answers[first], answers[second], state)).toBe(expected)
})

/**
 * What a node answers: the numbers of the nodes that it sees, such as `12`. It has quorum if those are a majority, or
 * if they are followed by `!`. A node that is `alone` has left the cluster, and one that is `off` doesn't answer.
 */
type Sight = string

/** Builds a poller for the nodes pve1, pve2, and so on. Like the real client, it asks avoided nodes last. */
function openPoller(sights: Sight[], findError: (call: string, node: string) => Error | undefined = () => undefined) {
  const names = sights.map((_, i) => `pve${i + 1}`)
  const requests: string[] = []
  const errors: unknown[] = []

  const respond =
    (call: string, answer: (node: string, sight: Sight) => unknown) =>
    async ({ avoid = [], prefer, wait }: CallOptions = {}) => {
      const running = names.filter((_, i) => sights[i] !== 'off')
      const node = prefer ?? running.find((name) => !avoid.includes(name)) ?? running[0]
      requests.push(`${call} ${node} ${wait}`)
      const error = node === undefined ? new Error('no node answers') : findError(call, node)
      if (error) throw error
      return answer(node!, sights[names.indexOf(node!)]!)
    }
  const proxmox = {
    managerStatus: respond('manager', (node) => ({ answeredBy: node })),
    haStatus: respond('ha', () => []),
    clusterStatus: respond('status', (node, sight) => {
      if (sight === 'alone') return { members: [{ name: node, online: true, local: true }] }
      const members = names.map((name) => ({ name, online: sight.includes(name.at(-1)!), local: name === node }))
      return { cluster: { name: 'lab', quorate: sight.endsWith('!') || sight.length * 2 > names.length }, members }
    }),
    resources: respond('resources', () => ({ guests: [], storages: [] })),
    clusterTasks: respond('tasks', () => []),
  } as unknown as Proxmox

  const poller = new ClusterPoller({ proxmox, onError: (error) => errors.push(error) })
  const nodes = Object.fromEntries(names.map((name) => [name, { isOnline: true, wasOnline: true, since: 0 }]))
  const state = { ...newState(0, 0, 0), clusterName: 'lab', nodes }
  let watchedMs = 0
  async function poll() {
    watchedMs += 2000
    const snapshot = await poller.poll(state, { at: watchedMs, watchedMs, gapMs: 2000 })
    // Let the background requests finish.
    await nextTurn()
    return snapshot
  }
  const listAsked = (call: string) => requests.filter((line) => line.startsWith(call)).map((line) => line.split(' ')[1])
  return { poll, requests, listAsked, errors }
}

test.each<[string, Sight[], { asked: string; believed: string | undefined; confirmingNodes?: string }]>([
  ['one of three nodes is lost', ['12', '12', 'off'], { asked: '1', believed: '1' }],
  ['two of five nodes are lost', ['123', '123', '123', 'off', 'off'], { asked: '1', believed: '1' }],
  ['half of the nodes are lost', ['12!', '12!', 'off', 'off'], { asked: '12', believed: '2', confirmingNodes: '12' }],
  ['the second node lacks quorum', ['12!', '2', 'off', 'off'], { asked: '12', believed: '1', confirmingNodes: '12' }],
  ['the first node is cut off', ['1', '23', '23'], { asked: '12', believed: '2', confirmingNodes: '12' }],
  ['only one node answers', ['1', 'off', 'off'], { asked: '11', believed: '1', confirmingNodes: '1' }],
  ['the first node has left', ['alone', '23', '23'], { asked: '12', believed: '2', confirmingNodes: '2' }],
  ['the second node has left', ['1', 'alone', 'off'], { asked: '12', believed: '1', confirmingNodes: '1' }],
  ['no node sees another', ['1', '2', '3'], { asked: '12', believed: '2', confirmingNodes: '12' }],
  [
    'two of five are cut off',
    ['12', '12', '345', '345', '345'],
    { asked: '123', believed: '3', confirmingNodes: '12' },
  ],
  ['the other half has a QDevice', ['12', '12', '34!', '34!'], { asked: '123', believed: '3', confirmingNodes: '12' }],
  ['three of five are off', ['12', '12', 'off', 'off', 'off'], { asked: '121', believed: '2', confirmingNodes: '12' }],
  [
    'a third node has left',
    ['12', '12', 'alone', 'off', 'off'],
    { asked: '123', believed: '2', confirmingNodes: '12' },
  ],
  [
    'three of seven are cut off, each by itself',
    ['1', '2', '3', '4567', '4567', '4567', '4567'],
    { asked: '1234', believed: '4', confirmingNodes: '12' },
  ],
])('when %s', async (_, sights, expected) => {
  const { poll, listAsked } = openPoller(sights)
  const snapshot = await poll()

  const toNumbers = (nodes?: readonly (string | undefined)[]) => nodes?.join('').replaceAll('pve', '')
  expect({
    asked: toNumbers(listAsked('status')),
    believed: toNumbers([answeredBy(snapshot)]),
    confirmingNodes: toNumbers(snapshot.confirmingNodes),
  }).toEqual(expected)
})

describe('a request that fails', () => {
  const healthy = ['123', '123', '123']
  const call = { method: 'GET', path: '/cluster/status' } as const
  const failWith = (status: number) => new PveError(call, { endpoint: '', status, reason: '', text: '', fields: {} })

  test.each([
    ['401', failWith(401), 'token-refused'],
    ['403', failWith(403), 'token-forbidden'],
    ['500', failWith(500), undefined],
    ['another certificate', new CertificateMismatch('', ['AB'], 'CD'), 'certificate-refused'],
    ['an expired certificate', new CertificateUntrusted('', 'CERT_HAS_EXPIRED'), 'certificate-refused'],
  ])('with %s is logged and not repeated, and its cause is named', async (_, error, refusal) => {
    const { poll, requests, errors } = openPoller(healthy, () => error)
    expect(await poll()).toEqual({ at: 2000, watchedMs: 2000, gapMs: 2000, refusal })
    expect(requests).toEqual(['manager pve1 routine', 'ha pve1 routine', 'status pve1 routine'])
    expect(errors).toEqual([error, error, error])
  })

  test('with an unreadable answer is repeated on another node', async () => {
    const garbled = new BadReply(call, 'not JSON')
    const { poll, listAsked } = openPoller(healthy, (name, node) =>
      `${name} ${node}` === 'status pve1' ? garbled : undefined,
    )
    expect((await poll()).status?.members).toHaveLength(3)
    expect(['manager', 'ha', 'status'].map(listAsked)).toEqual([['pve1'], ['pve1'], ['pve1', 'pve2']])
  })
})

describe('the list of guests', () => {
  test('is requested from the node that was believed, and is part of the next snapshot only', async () => {
    const { poll, listAsked } = openPoller(['1', '23', '23'])
    const snapshots = [await poll(), await poll(), await poll()]
    expect(listAsked('resources')).toEqual(['pve2'])
    expect(snapshots.map(({ resources }) => resources?.watchedMs)).toEqual([undefined, 2000, undefined])
  })

  test.each(['1', 'alone'])(
    'is not requested from a node that answers "%s", and an earlier one is dropped',
    async (sight) => {
      const sights = ['123', 'off', 'off']
      const { poll, listAsked } = openPoller(sights)
      await poll()
      sights[0] = sight
      expect((await poll()).resources).toBeUndefined()
      expect(listAsked('tasks')).toEqual([])
      sights[0] = '123'
      expect((await poll()).resources).toBeUndefined()
    },
  )
})
