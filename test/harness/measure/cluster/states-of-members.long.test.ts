import { describeWithNewEtcd } from '../../../support/peers.ts';
import { describeStates, MEMBER_STATES } from './states.ts';

describeWithNewEtcd('a running cluster', () => describeStates(MEMBER_STATES));
