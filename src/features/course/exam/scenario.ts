/**
 * Draws the exam of one attempt from its seed: the simulated cluster of a shop, and three faults that happened during
 * the night.
 *
 * Each fault must be discoverable on its own. So faults that would hide or repair each other are not combined, and a
 * faulty VM is moved off a node that another fault takes down.
 *
 * The seed and the kinds of fault are stored, and earlier releases stored only the seed. Any change to the other draws
 * here would change the exams that students have open or have handed in.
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

/** The simulated time that passes after a fault that takes nodes away, and after any other. */
const fencingWaitSeconds = 240
const settleWaitSeconds = 30

const recipesByKind = { ...haFaults, ...guestFaults, ...clusterFaults }

/** It is stored with a student's result, so a name never changes. */
export type FaultKind = keyof typeof recipesByKind

const recipes: Record<FaultKind, FaultRecipe> = recipesByKind

/** Stored attempts are drawn again from their seeds, so this list and its order must stay as they are. */
export const faultKinds = Object.keys(recipes) as FaultKind[]

export interface ExamFault extends FaultRecipe {
  kind: FaultKind
  target: ExamTarget
  /** The name of its guest or storage, or of its nodes. */
  subjects: readonly string[]
}

export interface ExamScenario extends ExamCluster {
  /** A fault that takes nodes away is the last. */
  faults: ExamFault[]
}

export const losesNodes = ({ affects }: FaultRecipe): boolean => affects === 'node' || affects === 'two-nodes'

const affectsService = ({ affects }: FaultRecipe): boolean =>
  affects === 'critical-service' || affects === 'other-service'

const isHardwareFault = (recipe: FaultRecipe): boolean => losesNodes(recipe) || recipe.affects === 'ceph-disk'

/** Whether one of the two faults would hide or repair the other. */
function areInConflict(a: FaultRecipe, b: FaultRecipe): boolean {
  if (isHardwareFault(a) && isHardwareFault(b)) return true
  if (a.affects === 'backup-storage' && b.affects === 'backup-storage') return true

  // Without quorum, the watchdog restarts the node that is left.
  const pair = [a, b]
  return pair.some(({ affects }) => affects === 'two-nodes') && pair.some(({ endsWithRestart }) => endsWithRestart)
}

/** So that luck does not decide the grade, every exam has one fault of each group. */
const mix: readonly (readonly FaultKind[])[] = [
  // `status` or `health` names these, of the cluster and of a VM.
  ['power-cut', 'cut-cable', 'lost-quorum', 'pulled-disk', 'full-storage', 'disabled-storage'],
  ['local-iso', 'local-disk', 'strict-rule', 'frozen', 'leftover-lock'],
  // Neither names these, because only the shop knows that they are wrong. Without this one, an exam is not passed.
  ['not-in-ha', 'ha-disabled', 'crashed', 'unplugged-nic'],
]

export function drawFaultKinds(seed: number): FaultKind[] {
  const kinds: FaultKind[] = []
  for (const [index, group] of mix.entries()) {
    kinds.push(shuffle(group, seed, `group ${index}`).find((kind) => fitsWith(kinds, kind))!)
  }
  return kinds
}

const fitsWith = (kinds: readonly FaultKind[], added: FaultKind): boolean =>
  !kinds.some((other) => areInConflict(recipes[added], recipes[other]))

/** The draw of the attempts that are stored without their faults. */
function drawUnmixedKinds(seed: number): FaultKind[] {
  const kinds: FaultKind[] = []
  for (const kind of shuffle(faultKinds, seed, 'faults')) {
    if (fitsWith(kinds, kind)) kinds.push(kind)
  }
  return kinds.slice(0, faultCount)
}

export function drawExamScenario(seed: number, kinds: readonly FaultKind[] = drawFaultKinds(seed)): ExamScenario {
  const services = drawServices(seed)
  // The labels are hashed with the seed, so other words would give every stored attempt another night.
  const nodes = shuffle(nodeNames, seed, 'struck nodes')
  const candidates = shuffle(services, seed, 'struck services')
  const critical = candidates.filter(({ isCritical }) => isCritical)
  const others = candidates.filter(({ isCritical }) => !isCritical)

  const faults = kinds.map((kind, index): ExamFault => {
    const recipe = recipes[kind]
    const service = recipe.affects === 'critical-service' ? critical[index]! : others[index]!
    const target = { service, nodes: nodes.slice(0, recipe.affects === 'two-nodes' ? 2 : 1).sort() }
    return { ...recipe, kind, target, subjects: listSubjects(recipe, target) }
  })
  faults.sort((a, b) => Number(losesNodes(a)) - Number(losesNodes(b)))

  // A lost node would hide the faults of its guests, so those are placed on the node that no fault affects.
  const lostNodes = faults.find(losesNodes)?.target.nodes ?? []
  const affectedServices: Service[] = faults.filter(affectsService).map(({ target }) => target.service)
  for (const service of affectedServices) {
    if (lostNodes.includes(service.node)) service.node = nodes.at(-1)!
  }

  // A lost node takes its Ceph disks with it, which would look like one more fault.
  return { services, faults, hasCeph: lostNodes.length === 0 }
}

export const scenarioOf = ({ seed, faults }: Pick<ExamAttempt, 'seed' | 'faults'>): ExamScenario =>
  drawExamScenario(seed, faults ?? drawUnmixedKinds(seed))

function listSubjects(recipe: FaultRecipe, { service, nodes }: ExamTarget): readonly string[] {
  if (affectsService(recipe)) return [service.name]
  return recipe.affects === 'backup-storage' ? [backupStorage] : nodes
}

/** HA has acted on the settings before a node fails, and has fenced that node before the student arrives. */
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
