/**
 * Shuffles the simulator's responses wherever Proxmox's order is arbitrary. Perl returns a hash's keys in a different
 * order in each process, so anything that Proxmox doesn't explicitly sort comes back in random order.
 *
 * As a result, a client that relies on the order of nodes, of the words in `content`, or of an object's keys fails in
 * tests just as it would on a real cluster. The shuffle is seeded, so such a failure can be reproduced.
 */
import type { Random } from '../base/random.ts'
import { type Json, Reply } from '../base/reply.ts'

type Row = Record<string, Json | undefined>
type Shuffle = (data: Json, random: Random) => Json

/** Shuffles a list. */
const rows: Shuffle = (data, random) => (Array.isArray(data) ? random.shuffle(data) : data)

const commaList: Shuffle = (data, random) =>
  typeof data === 'string' ? random.shuffle(data.split(',')).join(',') : data

/** Builds a shuffle that applies `shuffle` to one field of an object, or to that field in each row of a list. */
function field(name: string, shuffle: Shuffle): Shuffle {
  const inRow: Shuffle = (data, random) => {
    if (Array.isArray(data)) return data.map((row) => inRow(row, random))
    if (!isRow(data) || data[name] === undefined) return data
    return { ...data, [name]: shuffle(data[name], random) }
  }
  return inRow
}

/** Builds a shuffle that reorders the matching rows among themselves, and leaves all other rows in place. */
const rowsWhere =
  (matches: (row: Row) => boolean): Shuffle =>
  (data, random) => {
    const all = data as Row[]
    const shuffled = random.shuffle(all.filter(matches))
    return all.map((row) => (matches(row) ? shuffled.pop()! : row))
  }

const rowsOfType = (type: string): Shuffle => rowsWhere((row) => row.type === type)
/** Shuffles a snapshot list, but leaves the entry `current`, which stands for the guest's present state, in place. */
const snapshots = rowsWhere((row) => row.name !== 'current')

/** Shuffles the order of the nodes, but keeps each node's rows together and in their original order. */
const blocksOfNodes: Shuffle = (data, random) => {
  const all = data as Row[]
  const nodes = random.shuffle([...new Set(all.map((row) => row.node))])
  return nodes.flatMap((node) => all.filter((row) => row.node === node))
}

const content = field('content', commaList)
const nodes = field('nodes', commaList)

/**
 * The shuffles to apply to each GET endpoint whose response Proxmox builds from an unsorted hash.
 *
 * All other lists are sorted or have a meaningful order: users, pools, disks, volumes, HA rules, the HA status, backup
 * and replication jobs, tasks, logs and statistics histories.
 */
const UNSORTED: Record<string, Shuffle[]> = {
  '/access/acl': [rows],
  '/access/domains': [rows],
  '/access/groups': [rows],
  '/access/groups/{groupid}': [field('members', rows)],
  '/access/roles': [rows],
  '/access/users/{userid}/token': [rows],
  '/cluster/backup-info/not-backed-up': [rows],
  '/cluster/backup/{id}/included_volumes': [field('children', rows)],
  '/cluster/ha/groups': [rows, nodes],
  '/cluster/ha/groups/{group}': [nodes],
  '/cluster/ha/resources': [rows],
  '/cluster/mapping/dir': [rows],
  '/cluster/mapping/pci': [rows],
  '/cluster/mapping/usb': [rows],
  '/cluster/resources': [rowsOfType('node'), rowsOfType('storage'), content],
  '/cluster/status': [rowsOfType('node')],
  '/cluster/tasks': [blocksOfNodes],
  '/nodes': [rows],
  '/nodes/{node}/aplinfo': [rows],
  '/nodes/{node}/apt/update': [rows],
  '/nodes/{node}/ceph/mgr': [rows],
  '/nodes/{node}/ceph/mon': [rows],
  '/nodes/{node}/disks/lvmthin': [rows],
  '/nodes/{node}/lxc': [rows],
  '/nodes/{node}/lxc/{vmid}/pending': [rows],
  '/nodes/{node}/lxc/{vmid}/snapshot': [snapshots],
  '/nodes/{node}/network': [rows],
  '/nodes/{node}/qemu': [rows],
  '/nodes/{node}/qemu/{vmid}/cloudinit': [rows],
  '/nodes/{node}/qemu/{vmid}/feature': [field('nodes', rows)],
  '/nodes/{node}/qemu/{vmid}/migrate': [
    field('allowed_nodes', rows),
    field('local_disks', rows),
    field('local_resources', rows),
  ],
  '/nodes/{node}/qemu/{vmid}/pending': [rows],
  '/nodes/{node}/qemu/{vmid}/snapshot': [snapshots],
  '/nodes/{node}/scan/lvm': [rows],
  '/nodes/{node}/scan/lvmthin': [rows],
  '/nodes/{node}/storage': [rows, content],
  '/nodes/{node}/storage/{storage}/status': [content],
  '/pools/{poolid}': [field('members', content)],
  '/storage': [rows, content, nodes],
  '/storage/{storage}': [content, nodes],
}

/** Returns the response to a GET call with its unsorted lists, and the keys of all its objects, shuffled. */
export function inHashOrder(template: string, reply: Reply, random: Random): Reply {
  if (reply.text !== undefined) return reply

  let { data } = reply
  for (const shuffle of UNSORTED[template] ?? []) data = shuffle(data, random)
  return new Reply(shuffleKeys(data, random), reply.extra)
}

function shuffleKeys(data: Json, random: Random): Json {
  // Objects with the same number of keys share one permutation. Generating a new one for each of 10,000 guests would
  // take several times as long.
  const permutationBySize: number[][] = []

  function visit(value: Json): Json {
    if (Array.isArray(value)) return value.map(visit)
    if (!isRow(value)) return value

    const keys = Object.keys(value)
    permutationBySize[keys.length] ??= random.shuffle([...keys.keys()])
    const shuffled: Row = {}
    for (const index of permutationBySize[keys.length]!) {
      const key = keys[index]!
      if (value[key] !== undefined) shuffled[key] = visit(value[key])
    }
    return shuffled
  }
  return visit(data)
}

const isRow = (value: Json): value is Row => typeof value === 'object' && value !== null && !Array.isArray(value)
