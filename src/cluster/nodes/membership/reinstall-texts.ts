/**
 * The error texts with the steps for rejoining a reinstalled Ceph node (see reinstalled-node.ts). Keep them short,
 * because error messages are cut off after 800 characters on Discord.
 */
import { defineTranslation } from '../../../core/language.ts'
import { activateOsdsLine, removeMonitorEn, removeMonitorEs } from '../../ceph/setup/texts.ts'

const firstStepsEn = `{node} is an offline member with Ceph. If it was installed anew, these steps keep its OSDs.
1. Do not wipe its Ceph disks. Give it its old name, bridges and Ceph networks, since HA may move guests to it once it joins.
2. On {member}, run \`pvecm delnode {node}\`. Keep /etc/pve/nodes/{node}, which has its guests.`

const firstStepsEs = `{node} es un miembro con Ceph y está fuera de línea. Si se reinstaló, estos pasos conservan sus OSD.
1. No borres sus discos de Ceph. Dale su nombre, sus bridges y sus redes de Ceph de antes, porque HA puede moverle guests en cuanto se una.
2. En {member}, ejecuta \`pvecm delnode {node}\`. Conserva /etc/pve/nodes/{node}, que tiene sus guests.`

const lastStepsEn = `3. Type \`cluster join {nameOrAddress}\`.
4. Type \`ceph setup nodes:{nodes}\`.
5. On {node}, run \`${activateOsdsLine}\`.` as const

const lastStepsEs = `3. Escribe \`cluster join {nameOrAddress}\`.
4. Escribe \`ceph setup nodes:{nodes}\`.
5. En {node}, ejecuta \`${activateOsdsLine}\`.` as const

const hintEn = 'cluster join {nameOrAddress}   # after step 2'
const hintEs = 'cluster join {nameOrAddress}   # después del paso 2'

export const reinstallErrorsEn = {
  'rejoin-ceph': { says: `${firstStepsEn}\n${lastStepsEn}`, hint: hintEn },
  'rejoin-ceph-monitor': { says: `${firstStepsEn} Then ${removeMonitorEn}\n${lastStepsEn}`, hint: hintEn },
  'rejoin-ceph-unread': {
    says: '{node} is an offline member, and Ceph does not answer. The steps for a reinstalled node need a working Ceph. Do not wipe its disks.',
    hint: 'ceph status',
  },
} as const

export const reinstallErrorsEs = defineTranslation(reinstallErrorsEn, {
  'rejoin-ceph': { says: `${firstStepsEs}\n${lastStepsEs}`, hint: hintEs },
  'rejoin-ceph-monitor': { says: `${firstStepsEs} Luego ${removeMonitorEs}\n${lastStepsEs}`, hint: hintEs },
  'rejoin-ceph-unread':
    '{node} es un miembro fuera de línea, y Ceph no responde. Los pasos para un nodo reinstalado necesitan que Ceph funcione. No borres sus discos.',
})
