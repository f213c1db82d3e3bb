/** The texts of the `node-wake` worker. */
import { powerDeviceErrors } from '../../src/cluster/nodes/power-device.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { send: 'Power it on', back: 'Wait until it is back in the cluster' },
    done: '{node} is online: {votes} of {expected} votes',
    strings: {
      byLab: '{node} has no address for it, so the simulator switched it on.',
      wasOn: '{node} already had power. Unless it is booting, check its network and its console.',
      noQuorum: 'The cluster has no quorum yet. See: quorum',
      left: '{node} is still offline',
    },
    errors: {
      'no-wake-address': {
        says: 'Proxmox has no Wake-on-LAN address for {node}. Power it on with its power button or its BMC.',
        hint: 'When it is back, add the address for next time: node set {node} wakeonlan:MAC',
      },
      ...powerDeviceErrors.en,
      'not-woken': {
        says: 'Node {node} has not come online within 15 minutes. Wake-on-LAN may be disabled in its BIOS, or a cable may be unplugged.',
        hint: 'Try again with `node wake {node}`. If it stays down: `node recover {node}`',
      },
    },
  },
  es: {
    steps: { send: 'Encenderlo', back: 'Esperar a que vuelva al clúster' },
    done: '{node} está en línea: {votes} de {expected} votos',
    strings: {
      byLab: '{node} no tiene una dirección configurada, así que lo encendió el simulador.',
      wasOn: '{node} ya tenía energía. Si no está arrancando, revisa su red y su consola.',
      noQuorum: 'El clúster todavía no tiene quórum. Mira: quorum',
      left: '{node} sigue fuera de línea',
    },
    errors: {
      'no-wake-address': {
        says: 'Proxmox no tiene la dirección de Wake-on-LAN de {node}. Enciéndelo con su botón o su BMC.',
        hint: 'Cuando vuelva, agrega la dirección para la próxima vez: node set {node} wakeonlan:MAC',
      },
      ...powerDeviceErrors.es,
      'not-woken': {
        says: 'El nodo {node} no apareció en línea en 15 minutos. Quizá Wake-on-LAN está desactivado en su BIOS, o hay un cable desconectado.',
        hint: 'Reintenta con `node wake {node}`. Si no vuelve: `node recover {node}`',
      },
    },
  },
})
