/** Code that compiled with an earlier release. types.long.test.ts checks that it still does. */
import * as api from 'etcdmark';

// Since 1.4.0, programs read the outlook without checking for undefined.
export const state = (plan: api.PlanResult): string => plan.outlook.state;
export const stepTexts = (plan: api.PlanResult): string[] => plan.outlook.steps.map(({ text }) => text);
export const stateOfCopy = (plan: api.PlanResult): string => ({ ...plan, note: 1 }).outlook.state;
export const asReturned = (plan: api.PlanResult): Awaited<ReturnType<typeof api.plan>> => plan;
export const asRead = (result: api.EtcdmarkResult): Awaited<ReturnType<typeof api.readResult>> => result;

export function stateOfResult(result: api.EtcdmarkResult): string | undefined {
  if (result.kind === 'plan') return result.outlook.state;
  return result.kind === 'disk-comparison' ? result.plan?.outlook.state : undefined;
}

// Up to 1.3.0, a plan had no outlook.
type PlanWithoutOutlook = Omit<api.PlanResult, 'outlook'>;
export const asOptions = (plan: PlanWithoutOutlook): [api.ProbeOptions, api.AssessOptions] => [{ plan }, { plan }];
export const asText = (plan: PlanWithoutOutlook): Promise<string> => api.render(plan, 'text');

// In this type, `slo` could be an array only in 1.4.0.
type RunParameter = Parameters<typeof api.run>[0];
export const slo = (options: RunParameter): string | undefined => options.slo;
export const severalSlos: RunParameter = { profile: 'event-flood', slo: ['p50<5ms', 'p99<50ms'] };
export const runWithSlos = (): Promise<api.RunResult> => api.run({ slo: ['p50<5ms', 'p99<50ms'] });
