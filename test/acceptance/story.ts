/**
 * Lists the steps of the acceptance test in order, each with its requirements and the earlier steps that it builds on.
 */
import type { Join } from './hosts.ts'
import { createAtOnce, createFromIso, createFromTemplate, pasteLines, uploadImage } from './steps/create.ts'
import { runDrill } from './steps/drill.ts'
import { changeGroup, createGroup } from './steps/ha.ts'
import { recordImpact } from './steps/impact.ts'
import { createCluster, joinHost } from './steps/join.ts'
import { cancelMigration, cancelQuestion, migrate, shutDown } from './steps/operate.ts'
import type { Stage } from './steps/stage.ts'
import { type Need, needsOfNewVm, type Survey } from './survey.ts'
import type { StepName } from './texts.ts'

export interface Step {
  name: StepName
  /** The privileges and cluster features that the step requires. It is skipped if any is missing. */
  needs: Need[]
  /** The earlier steps that must have passed. */
  after?: StepName[]
  play(stage: Stage): Promise<void>
}

const migrationNeeds: Need[] = ['secondNode', 'sharedStorage']

/** The steps that every run includes. The cluster, join and drill steps below are opt-in. */
export const guestSteps: Step[] = [
  // `Datastore.Allocate` is needed to delete the image afterwards.
  { name: 'upload', needs: ['isoStorage', 'Datastore.AllocateTemplate', 'Datastore.Allocate'], play: uploadImage },
  { name: 'iso', after: ['upload'], needs: needsOfNewVm, play: createFromIso },
  { name: 'pasted', after: ['iso'], needs: [], play: pasteLines },
  { name: 'template', after: ['iso'], needs: ['VM.Clone'], play: createFromTemplate },
  { name: 'atOnce', after: ['template'], needs: [], play: createAtOnce },
  { name: 'cancelQuestion', after: ['iso'], needs: [], play: cancelQuestion },
  { name: 'migrate', after: ['iso'], needs: [...migrationNeeds, 'VM.Migrate'], play: migrate },
  { name: 'cancelMigration', after: ['migrate'], needs: [], play: cancelMigration },
  { name: 'shutdown', after: ['iso'], needs: [], play: shutDown },
  // Require a third vote, because HA arms the watchdogs. With two votes, losing one node would reset the other.
  { name: 'group', after: ['pasted'], needs: [...migrationNeeds, 'thirdVote', 'Sys.Console'], play: createGroup },
  { name: 'groupChange', after: ['group'], needs: [], play: changeGroup },
]

const drillNeeds: Need[] = ['Sys.PowerMgmt', 'Sys.Modify', 'failoverPolicy']

/** The drill also runs if `impact` was skipped. It then has no prediction to compare. */
export const drillSteps: Step[] = [
  { name: 'impact', after: ['atOnce', 'migrate', 'shutdown', 'groupChange'], needs: drillNeeds, play: recordImpact },
  { name: 'drill', after: ['groupChange'], needs: drillNeeds, play: runDrill },
]

export const clusterStep: Step = { name: 'cluster', needs: [], play: createCluster }

export const listJoinSteps = ({ hosts }: Join): Step[] =>
  hosts.map((host) => ({ name: 'join', needs: [], play: (stage) => joinHost(stage, host) }))

/**
 * Returns the step's unmet requirements. Includes those of the steps it builds on, so that we can show the root cause
 * of a skip.
 */
export function listLacks(step: Step, survey: Survey): Need[] {
  const prerequisites = guestSteps.filter(({ name }) => step.after?.includes(name))
  const inherited = prerequisites.flatMap((prerequisite) => listLacks(prerequisite, survey))
  return [...new Set([...inherited, ...step.needs.filter((need) => survey.lacks.has(need))])]
}
