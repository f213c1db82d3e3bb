/** Declares which earlier work `access grant` and `access revoke` wait for. */
import type { Command } from '../../core/command.ts'

/**
 * They wait for changes to the same user's permissions or to a realm, and for commands that may create or delete the
 * guest in their path. Work that only moves or changes a guest, such as `node undrain`, doesn't affect its permissions.
 */
export const accessDependencies: Pick<Command, 'subjects' | 'waitsForCommands'> = {
  subjects: { changes: ['access:{who}'], uses: ['realm:*', 'guest:*'] },
  waitsForCommands: {
    only: [
      ...['access grant', 'access revoke', 'access realm add', 'access realm sync', 'access realm test'],
      ...['vm create', 'ct create', 'vm clone', 'ct clone', 'vm delete', 'ct delete'],
      ...['backup restore', 'blueprint apply'],
    ],
  },
}
