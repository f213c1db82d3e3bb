/** The steps in their order, with what each needs from the cluster and the earlier step on which it builds. */
import type { Join } from './hosts.ts'
import { createAtOnce, createFromIso, createFromTemplate, pasteLines, uploadImage } from './steps/create.ts'
import { runDrill } from './steps/drill.ts'
import { changeGroup, createGroup } from './steps/ha.ts'
import { createCluster, joinHost } from './steps/join.ts'
import { cancelMigration, cancelQuestion, migrate, shutDown } from './steps/operate.ts'
import type { Stage } from './steps/stage.ts'
import { type Need, needsOfNewVm, type Survey } from './survey.ts'
import type { StepName } from './texts.ts'

export interface Step {
  name: StepName
  needs: Need[]
  after?: StepName
  play(stage: Stage): Promise<void>
}

const needsOfMove: Need[] = ['secondNode', 'sharedStorage']

export const guestSteps: Step[] = [
  // Without Datastore.Allocate, the image could not be deleted again.
  { name: 'upload', needs: ['isoStorage', 'Datastore.AllocateTemplate', 'Datastore.Allocate'], play: uploadImage },
  { name: 'iso', after: 'upload', needs: needsOfNewVm, play: createFromIso },
  { name: 'pasted', after: 'iso', needs: [], play: pasteLines },
  { name: 'template', after: 'iso', needs: ['VM.Clone'], play: createFromTemplate },
  { name: 'atOnce', after: 'template', needs: [], play: createAtOnce },
  { name: 'cancelQuestion', after: 'iso', needs: [], play: cancelQuestion },
  { name: 'migrate', after: 'iso', needs: [...needsOfMove, 'VM.Migrate'], play: migrate },
  { name: 'cancelMigration', after: 'migrate', needs: [], play: cancelMigration },
  { name: 'shutdown', after: 'iso', needs: [], play: shutDown },
  // HA arms the watchdogs. With two votes, the loss of one node would then reset the other.
  { name: 'group', after: 'pasted', needs: [...needsOfMove, 'thirdVote', 'Sys.Console'], play: createGroup },
  { name: 'groupChange', after: 'group', needs: [], play: changeGroup },
]

export const drillStep: Step = {
  name: 'drill',
  after: 'groupChange',
  needs: ['Sys.PowerMgmt', 'Sys.Modify', 'failoverPolicy'],
  play: runDrill,
}

export const clusterStep: Step = { name: 'cluster', needs: [], play: createCluster }

export const listJoinSteps = ({ hosts }: Join): Step[] =>
  hosts.map((host) => ({ name: 'join', needs: [], play: (stage) => joinHost(stage, host) }))

/** Includes what the steps before it lack, so that a skipped step names the cause. */
export function listLacks(step: Step, survey: Survey): Need[] {
  const earlier = guestSteps.find(({ name }) => name === step.after)
  const inherited = earlier ? listLacks(earlier, survey) : []
  return [...inherited, ...step.needs.filter((need) => survey.lacks.has(need))]
}
