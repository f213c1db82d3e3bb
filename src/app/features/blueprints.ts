/** Gives commands the blueprints, which are files that describe a whole cluster. A lab without its own gets the examples. */
import { labBlueprints, openBlueprints } from '../../features/blueprints/blueprint-files.ts'
import type { Blueprints } from '../../features/blueprints/schema.ts'
import type { Feature } from './types.ts'

declare module '../../core/services.ts' {
  interface Services {
    blueprints: Blueprints
  }
}

export const blueprintsFeature = {
  services: ({ runtime, lab }) => ({
    blueprints: openBlueprints(runtime.config.blueprints ?? (lab ? labBlueprints : undefined)),
  }),
} satisfies Feature
