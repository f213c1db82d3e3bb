import type { Lesson } from './lesson.ts'
import { whyConverge } from './syllabus/01-why-converge.ts'
import { choosePlatform } from './syllabus/02-choose-platform.ts'
import { hostRequirements } from './syllabus/03-host-requirements.ts'
import { network } from './syllabus/04-network.ts'
import { createCluster } from './syllabus/05-create-cluster.ts'
import { quorum } from './syllabus/06-quorum.ts'
import { sharedStorage } from './syllabus/07-shared-storage.ts'
import { vmFromIso } from './syllabus/08-vm-from-iso.ts'
import { templatesAndContainers } from './syllabus/09-templates-and-containers.ts'
import { haGroups } from './syllabus/10-ha-groups.ts'
import { shutdownAndCrash } from './syllabus/11-shutdown-and-crash.ts'
import { twoNodesLost } from './syllabus/12-two-nodes-lost.ts'
import { ownStorage } from './syllabus/13-own-storage.ts'

/** In the order of the course. */
export const lessons: readonly Lesson[] = [
  whyConverge,
  choosePlatform,
  hostRequirements,
  network,
  createCluster,
  quorum,
  sharedStorage,
  vmFromIso,
  templatesAndContainers,
  haGroups,
  shutdownAndCrash,
  twoNodesLost,
  ownStorage,
]

export const requiredLessons: readonly Lesson[] = lessons.filter(({ isOptional }) => !isOptional)

export const lessonNumber = (lesson: Lesson): number => lessons.indexOf(lesson) + 1
