package dev.rollcall.spring;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.cloud.client.discovery.event.InstancePreRegisteredEvent;
import org.springframework.cloud.client.discovery.event.InstanceRegisteredEvent;
import org.springframework.cloud.client.serviceregistry.AutoServiceRegistration;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.client.serviceregistry.RegistrationLifecycle;
import org.springframework.context.ApplicationEventPublisher;

/** Publishes Spring Cloud's events of a registration, and calls the application's {@link RegistrationLifecycle} beans. */
record RegistrationEvents(
        CloudRegistration self,
        ObjectProvider<RegistrationLifecycle<Registration>> hooks,
        ApplicationEventPublisher events)
        implements AutoRegistration.Observer, AutoServiceRegistration {
    @Override
    public void reached(AutoRegistration.Step step) {
        switch (step) {
            case BEFORE_START -> {
                events.publishEvent(new InstancePreRegisteredEvent(this, self));
                hooks.orderedStream().forEach(hook -> hook.postProcessBeforeStartRegister(self));
            }
            case AFTER_START -> {
                hooks.orderedStream().forEach(hook -> hook.postProcessAfterStartRegister(self));
                events.publishEvent(new InstanceRegisteredEvent<>(this, self));
            }
            case BEFORE_STOP -> hooks.orderedStream().forEach(hook -> hook.postProcessBeforeStopRegister(self));
            case AFTER_STOP -> hooks.orderedStream().forEach(hook -> hook.postProcessAfterStopRegister(self));
        }
    }
}
