/**
 * The arguments that the HA commands share, with their descriptions. Each setting has one name, and Proxmox's other
 * word for it is accepted too.
 */
import { z } from 'zod'
import { defineTexts } from '../../core/language.ts'
import { arg } from '../../core/values/args.ts'
import { withOtherNames } from '../../core/values/other-names.ts'

export const failbackArgument = withOtherNames(arg.boolean().optional(), { nofailback: 'opposite' })

/** The group that `ha add` or `ha set` puts a guest into. */
export const groupArgument = withOtherNames(arg.text({ names: 'group' }).optional(), { prefer: 'same' })

const nodes = () => arg.text({ lists: 'rankedNodes' })

/** The arguments of a command that can create a group. None has a default, because an omitted setting is kept. */
export const newGroupArguments = z.object({
  name: arg.text(),
  nodes: withOtherNames(nodes(), { order: 'same' }),
  guests: arg.text({ lists: 'guests' }).optional(),
  restricted: withOtherNames(arg.boolean().optional(), { strict: 'same' }),
  failback: failbackArgument,
  anyway: arg.boolean().optional(),
})

export const existingGroupArguments = newGroupArguments.extend({
  name: arg.text({ names: 'group' }),
  nodes: withOtherNames(nodes().optional(), { order: 'same' }),
})

export type GroupArguments = z.output<typeof existingGroupArguments>

export const groupArgumentTexts = defineTexts({
  en: {
    name: 'Name of the group',
    nodes: 'Nodes, with a priority if you like; the highest wins: pve1:2,pve2:1',
    guests: 'Guests to add: 100,101. Those without HA are added to HA',
    restricted: 'true: its guests never run on other nodes',
    failback: 'false: guests do not migrate back when a preferred node returns',
    anyway: 'true: add guests although something prevents their start on other nodes',
  },
  es: {
    name: 'Nombre del grupo',
    nodes: 'Nodos, con prioridad si quieres; gana la más alta: pve1:2,pve2:1',
    guests: 'Guests que se agregan: 100,101. Los que no tienen HA se agregan a HA',
    restricted: 'true: sus guests nunca se ejecutan en otros nodos',
    failback: 'false: los guests no regresan cuando vuelve un nodo preferido',
    anyway: 'true: agregar guests aunque algo impida su inicio en otros nodos',
  },
})
