/**
 * Common commands and their expected number of sequential round trips to Proxmox, on the simulator's `ceph` scenario. A
 * benchmark times these commands, and read-rounds.long.test.ts counts their round trips.
 */
export interface EverydayLine {
  line: string
  /** The expected title of the reply, so that a quick error isn't mistaken for a result. */
  title: RegExp
  /**
   * The longest chain of reads in which each depends on the previous one. Its length is the minimum number of rounds.
   */
  floor: readonly string[]
  /** How many sequential rounds of requests the command needs with a new client. */
  rounds: number
  /** The highest acceptable number of rounds. */
  target: number
}

const list = 'list of guests'
/** Bridges would be a third read, but the scenario's guests have no network card. */
const placement = [list, 'configurations']

export const everydayLines: readonly EverydayLine[] = [
  { line: 'status', title: /is healthy/, floor: [list, 'Ceph'], rounds: 2, target: 2 },
  { line: 'down', title: /^No failure/, floor: [list, 'guests of each node'], rounds: 2, target: 2 },
  { line: 'ha status', title: /3 of 3 guests running/, floor: [list, 'guests of each node'], rounds: 3, target: 4 },
  { line: 'vm show web', title: /running on pve1/, floor: [list, 'configuration'], rounds: 4, target: 4 },
  { line: 'why web', title: /is running on pve1/, floor: [list, 'configuration', 'Ceph'], rounds: 4, target: 4 },
  { line: 'node status pve2', title: /online, 1 of 1/, floor: [list, 'guests of the node'], rounds: 3, target: 4 },
  { line: 'impact pve1', title: /web would be down for/, floor: placement, rounds: 3, target: 4 },
  { line: 'drill run pve1', title: /^Shut down pve1 as a drill/, floor: placement, rounds: 3, target: 4 },
  { line: 'node shutdown pve1', title: /^Shut down node/, floor: placement, rounds: 3, target: 4 },
  { line: 'node drain pve1', title: /1 guest migrates/, floor: placement, rounds: 4, target: 4 },
  { line: 'vm migrate web pve3 --explain', title: /^Plan only/, floor: [list, 'configuration'], rounds: 2, target: 4 },
  {
    line: 'vm create app1 iso:debian-12.iso --explain',
    title: /^Plan only/,
    floor: [list, 'ISO images', 'bridges'],
    rounds: 3,
    target: 4,
  },
  {
    line: 'ha group create front nodes:pve1:2,pve2:1 guests:web --explain',
    title: /^Plan only/,
    floor: placement,
    rounds: 3,
    target: 4,
  },
  { line: 'please give web 8gb of ram', title: /^Change VM 100/, floor: [list, 'configuration'], rounds: 3, target: 4 },
  { line: 'capacity', title: /of its memory/, floor: [list], rounds: 3, target: 4 },
  { line: 'cluster shutdown', title: /^Shut down the whole/, floor: [list], rounds: 1, target: 4 },
]
