/**
 * Generates the scenario of an exam attempt from its random seed: the simulated cluster of an online shop, and three
 * faults that happened during the night, such as a power cut, a frozen VM and a VM that is missing from HA. Each kind
 * of fault is defined by a "recipe" in the `faults` folder.
 *
 * The student must be able to discover each fault independently. So we never combine faults that would hide or repair
 * each other, and we move a faulty VM off any node that another fault takes down.
 *
 * An attempt only stores its seed and the kinds of fault (earlier releases stored just the seed). Changing any other
 * random draw in this file would change the exams that students have open or have already handed in.
 */

import { interpolate, type Language } from '../../../core/language.ts'
import type { StartingState } from '../classroom/starting-state.ts'
import { shuffle } from '../seeded.ts'
import { nodeNames } from '../starting-steps.ts'
import type { ExamAttempt } from './attempt.ts'
import { backupStorage, buildShop, drawServices, type ExamCluster, ruleOf, type Service } from './exam-cluster.ts'
import { clusterFaults } from './faults/cluster-faults.ts'
import type { ExamTarget, FaultRecipe } from './faults/fault.ts'
import { guestFaults } from './faults/guest-faults.ts'
import { haFaults } from './faults/ha-faults.ts'

export const faultCount = 3

/** How much simulated time passes after a fault that takes nodes down. */
const fencingWaitSeconds = 240
/** How much simulated time passes after any other fault. */
const settleWaitSeconds = 30

const recipesByKind = { ...haFaults, ...guestFaults, ...clusterFaults }

/** Identifies a fault. These names are stored in students' results, so never rename one. */
export type FaultKind = keyof typeof recipesByKind

const recipes: Record<FaultKind, FaultRecipe> = recipesByKind

/** Stored attempts are regenerated from their seeds, so this list and its order must not change. */
export const faultKinds = Object.keys(recipes) as FaultKind[]

export interface ExamFault extends FaultRecipe {
  kind: FaultKind
  target: ExamTarget
  /** The names of the affected guest, storage or nodes. */
  subjects: readonly string[]
}

export interface ExamScenario extends ExamCluster {
  /** If one of the faults takes nodes down, it comes last. */
  faults: ExamFault[]
}

export const losesNodes = ({ affects }: FaultRecipe): boolean => affects === 'node' || affects === 'two-nodes'

const affectsService = ({ affects }: FaultRecipe): boolean =>
  affects === 'critical-service' || affects === 'other-service'

const isHardwareFault = (recipe: FaultRecipe): boolean => losesNodes(recipe) || recipe.affects === 'ceph-disk'

/** Returns whether one of the two faults would hide or repair the other. */
function areInConflict(a: FaultRecipe, b: FaultRecipe): boolean {
  if (isHardwareFault(a) && isHardwareFault(b)) return true
  if (a.affects === 'backup-storage' && b.affects === 'backup-storage') return true

  // Losing two nodes costs the third its quorum, so its watchdog restarts it. That would clear some faults.
  const pair = [a, b]
  return pair.some(({ affects }) => affects === 'two-nodes') && pair.some(({ endsWithRestart }) => endsWithRestart)
}

/** Every exam has one fault from each of these groups, so that luck doesn't decide the grade. */
const faultGroups: readonly (readonly FaultKind[])[] = [
  // The `status` or `health` command points these out. The first group affects the cluster and the second a VM.
  ['power-cut', 'cut-cable', 'lost-quorum', 'pulled-disk', 'full-storage', 'disabled-storage'],
  ['local-iso', 'local-disk', 'strict-rule', 'frozen', 'leftover-lock'],
  // Neither command points these out, because they are only wrong given what the shop expects. A student who misses
  // this fault can't pass.
  ['not-in-ha', 'ha-disabled', 'crashed', 'unplugged-nic'],
]

export function drawFaultKinds(seed: number): FaultKind[] {
  const kinds: FaultKind[] = []
  for (const [index, group] of faultGroups.entries()) {
    kinds.push(shuffle(group, seed, `group ${index}`).find((kind) => fitsWith(kinds, kind))!)
  }
  return kinds
}

const fitsWith = (kinds: readonly FaultKind[], added: FaultKind): boolean =>
  !kinds.some((other) => areInConflict(recipes[added], recipes[other]))

/** Draws faults without regard to the groups. Only used for old attempts, which were stored without their faults. */
function drawLegacyFaultKinds(seed: number): FaultKind[] {
  const kinds: FaultKind[] = []
  for (const kind of shuffle(faultKinds, seed, 'faults')) {
    if (fitsWith(kinds, kind)) kinds.push(kind)
  }
  return kinds.slice(0, faultCount)
}

/** Generates the shop's VMs and picks the VM or nodes that each fault affects. */
export function drawExamScenario(seed: number, kinds: readonly FaultKind[] = drawFaultKinds(seed)): ExamScenario {
  const services = drawServices(seed)
  // These labels are hashed with the seed, so rewording them would change the scenario of every stored attempt.
  const nodes = shuffle(nodeNames, seed, 'struck nodes')
  const candidates = shuffle(services, seed, 'struck services')
  const critical = candidates.filter(({ isCritical }) => isCritical)
  const others = candidates.filter(({ isCritical }) => !isCritical)

  const faults = kinds.map((kind, index): ExamFault => {
    const recipe = recipes[kind]
    // Using the fault's index gives each fault a different VM. A fault of a node or storage just ignores its VM.
    const service = recipe.affects === 'critical-service' ? critical[index]! : others[index]!
    const target = { service, nodes: nodes.slice(0, recipe.affects === 'two-nodes' ? 2 : 1).sort() }
    return { ...recipe, kind, target, subjects: listSubjects(recipe, target) }
  })
  // Move a fault that takes nodes down to the end, because the other faults' API calls need a working cluster.
  faults.sort((a, b) => Number(losesNodes(a)) - Number(losesNodes(b)))

  // A lost node would hide the faults of its guests, so move those guests to the node that no fault affects.
  const lostNodes = faults.find(losesNodes)?.target.nodes ?? []
  const affectedServices: Service[] = faults.filter(affectsService).map(({ target }) => target.service)
  for (const service of affectedServices) {
    if (lostNodes.includes(service.node)) service.node = nodes.at(-1)!
  }

  // Leave out Ceph if a node is lost. Its Ceph disks would go down with it, which would look like another fault.
  return { services, faults, hasCeph: lostNodes.length === 0 }
}

export const scenarioOf = ({ seed, faults }: Pick<ExamAttempt, 'seed' | 'faults'>): ExamScenario =>
  drawExamScenario(seed, faults ?? drawLegacyFaultKinds(seed))

function listSubjects(recipe: FaultRecipe, { service, nodes }: ExamTarget): readonly string[] {
  if (affectsService(recipe)) return [service.name]
  return recipe.affects === 'backup-storage' ? [backupStorage] : nodes
}

/**
 * Returns the steps that build the shop and then cause each fault. The waits let HA apply its settings before a node
 * fails, and fence that node before the student gets the cluster.
 */
export function startingStateOf(scenario: ExamScenario): StartingState {
  const steps = buildShop(scenario)
  for (const fault of scenario.faults) {
    steps.push(...fault.steps(fault.target), {
      kind: 'wait',
      seconds: losesNodes(fault) ? fencingWaitSeconds : settleWaitSeconds,
    })
  }
  return { scenario: 'cluster', steps }
}

export function describeExamFault(fault: ExamFault, part: keyof FaultRecipe['text']['en'], language: Language): string {
  const { service } = fault.target
  const values = { subject: fault.subjects.join(', '), node: service.node, rule: ruleOf(service) }
  return interpolate(fault.text[language][part], values)
}
