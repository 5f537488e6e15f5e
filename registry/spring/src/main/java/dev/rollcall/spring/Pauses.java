package dev.rollcall.spring;

import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.cloud.context.restart.PauseHandler;
import org.springframework.cloud.context.restart.RestartEndpoint;
import org.springframework.context.ApplicationContext;

/** Drains the instance from {@code /actuator/pause} until {@code /actuator/resume}. */
record Pauses(ApplicationContext context) implements PauseHandler, BeanPostProcessor {
    @Override
    public void pause() {
        context.getBean(AutoRegistration.class).setPaused(true);
    }

    @Override
    public void resume() {
        context.getBean(AutoRegistration.class).setPaused(false);
    }

    /** Spring's endpoint resumes only a stopped context, although a pause stops none. */
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (!(bean instanceof RestartEndpoint.ResumeEndpoint)) {
            return bean;
        }
        ProxyFactory proxy = new ProxyFactory(bean);
        proxy.addAdvice((MethodInterceptor) call -> {
            if (!call.getMethod().getName().equals("resume")
                    || !context.getBean(AutoRegistration.class).isPaused()) {
                return call.proceed();
            }
            context.getBean(RestartEndpoint.class).doResume();
            return true;
        });
        return proxy.getProxy();
    }
}
