/** The texts of the `ha-policy` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: { set: 'Change the datacenter options' },
    done: 'Shutdown policy set to {to}',
    errors: {
      'policy-not-saved': {
        says: 'Proxmox accepted the change, but the shutdown policy is not {to}.',
        hint: 'ha status',
      },
    },
  },
  es: {
    steps: { set: 'Cambiar las opciones del datacenter' },
    done: 'Política de apagado fijada en {to}',
    errors: {
      'policy-not-saved': 'Proxmox aceptó el cambio, pero la política de apagado no es {to}.',
    },
  },
})
